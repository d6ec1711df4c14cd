//go:build unix

package harness

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

const (
	roleVariable = "BRAIDTEST_ROLE"
	specVariable = "BRAIDTEST_SPEC"
)

// RoleFunc is the main function of a role.
type RoleFunc func(*Role) error

// roles returns the roles that are built into every test binary.
func roles() map[string]RoleFunc {
	return map[string]RoleFunc{
		"idle":      func(r *Role) error { r.Ready(nil); <-r.Stopped(); return nil },
		"server":    serverMain,
		"collector": collectorMain,
		"worker":    workerMain,
		"master":    masterMain,
	}
}

// Main runs the role named in the environment, or else the tests with hermetic.Run, and exits. Call it from TestMain. extra
// holds the test package's additional roles.
func Main(run func() int, extra map[string]RoleFunc) {
	name := os.Getenv(roleVariable)
	if name == "" {
		hermetic.TuneForManyProcesses()
		hermetic.Run(run)
	}
	if name == "trace" { // the traced role inherits stdin, so the tracer must not read it
		if err := trace(os.Getenv(specVariable)); err != nil {
			fmt.Fprintf(os.Stderr, "trace: %v\n", err)
			os.Exit(1)
		}
	}
	if err := filterIfTraced(); err != nil {
		fmt.Fprintf(os.Stderr, "install the tracer's filter: %v\n", err)
		os.Exit(1)
	}
	roleMain := extra[name]
	if roleMain == nil {
		roleMain = roles()[name]
	}
	if roleMain == nil {
		fmt.Fprintf(os.Stderr, "no role %q\n", name)
		os.Exit(2)
	}
	role := &Role{spec: os.Getenv(specVariable), stop: make(chan struct{}), commands: make(chan string)}
	// Hide these from the role's children, and from code that reads the whole environment.
	os.Unsetenv(roleVariable)
	os.Unsetenv(specVariable)
	go role.listen()
	if err := roleMain(role); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// RoleEnv returns the environment that starts this binary in a role, for a role that forks or re-executes itself.
func RoleEnv(role string, spec any) ([]string, error) {
	b, err := json.Marshal(spec)
	return []string{roleVariable + "=" + role, specVariable + "=" + string(b)}, err
}

// A Role is the child's end of a Process.
type Role struct {
	spec     string
	stop     chan struct{}
	stopOnce sync.Once
	commands chan string
	mu       sync.Mutex // keeps lines on stdout from interleaving
}

// Spec decodes the parent's Command.Spec into v.
func (r *Role) Spec(v any) error {
	if err := json.Unmarshal([]byte(r.spec), v); err != nil {
		return fmt.Errorf("read spec: %w", err)
	}
	return nil
}

// Ready reports to the parent that the role has started, with v as the payload.
func (r *Role) Ready(v any) { r.Send("ready", v) }

// Send sends the parent one line: word, then v as JSON.
func (r *Role) Send(word string, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		b, _ = json.Marshal(err.Error())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintf(os.Stdout, "%s %s\n", word, b)
}

// Stopped returns a channel that is closed when the parent sends "stop".
func (r *Role) Stopped() <-chan struct{} { return r.stop }

// Commands returns the parent's commands, other than those that every role answers. A role must read it only if the parent
// sends any.
func (r *Role) Commands() <-chan string { return r.commands }

// Stop closes the Stopped channel, for roles that are stopped by something other than the parent, such as a signal.
func (r *Role) Stop() { r.stopOnce.Do(func() { close(r.stop) }) }

func (r *Role) listen() {
	in := bufio.NewReader(os.Stdin)
	for {
		line, err := in.ReadString('\n')
		if err == io.EOF || err != nil {
			os.Exit(97) // the parent is gone
		}
		switch word := line[:len(line)-1]; word {
		case "stop":
			r.Stop()
		case liveHeapCommand:
			r.Send(word, liveHeap())
		default:
			r.commands <- word
		}
	}
}
