//go:build integration && linux

package deploy

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A shell is a reader's terminal for one guide. It has its own network, where the usual ports are free, mounts and host name.
type shell struct {
	t            *testing.T
	page         listing.Page
	dir          string
	bash         *harness.Process
	commandCount int
}

// natsServer is the binary of go.mod's version, linked once.
var natsServer = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "nats-server")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := harness.Build(dir+"/nats-server", "github.com/nats-io/nats-server/v2"); err != nil {
		return nil, err
	}
	return os.ReadFile(dir + "/nats-server")
})

func newShell(t *testing.T, guide string) *shell {
	t.Helper()
	long.Costly(t)
	if os.Getuid() != 0 {
		t.Skip("needs root, for a network and mounts of its own")
	}
	t.Parallel()
	s := &shell{t: t, page: listing.Read(t, "../../docs/guides/"+guide), dir: t.TempDir()}
	server, err := natsServer()
	testutil.Must(t, err)
	s.write("nats-server", string(server))
	path := s.dir + ":" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")
	s.bash = harness.Start(t, harness.Command{
		Name: "bash",
		Args: []string{"unshare", "--net", "--mount", "--uts", "bash"},
		Dir:  s.dir,
		Env:  []string{"HOME=" + s.dir, "PATH=" + path, "LC_ALL=C", "no_proxy=*"},
	})
	t.Cleanup(func() {
		if !t.Failed() {
			s.run("kill $(jobs -p); wait")
		}
	})
	s.must("ip link set lo up")
	return s
}

// write makes a file in the shell's directory, which is also first in its PATH. The shell copies it: a file that this process
// has written may still be open in a child that is starting, and could not be executed.
func (s *shell) write(name, text string) {
	s.t.Helper()
	draft := filepath.Join(s.t.TempDir(), name)
	testutil.Must(s.t, os.WriteFile(draft, []byte(text), 0o755))
	run(s.t, "cp", draft, s.dir)
}

// run returns a command's standard output and error, and whether it succeeded.
func (s *shell) run(command string) (output string, ok bool) {
	s.t.Helper()
	s.commandCount++
	file := fmt.Sprint(".output", s.commandCount)
	s.bash.Send(fmt.Sprintf("{ %s\n} </dev/null >%s 2>&1; echo exit $?", command, file))
	ok = s.bash.WaitLine("exit") == "0"
	text := testutil.ReadFile(s.t, filepath.Join(s.dir, file))
	return text, ok
}

func (s *shell) must(command string) {
	s.t.Helper()
	if out, ok := s.run(command); !ok {
		s.t.Fatalf("%s\nfailed:\n%s", command, out)
	}
}

// until repeats a command until it succeeds.
func (s *shell) until(command string) {
	s.t.Helper()
	harness.Until(s.t, command, func() bool { _, ok := s.run(command); return ok })
}

// awaitOutput repeats a command until it prints what is shown.
func (s *shell) awaitOutput(command, shown string) {
	s.t.Helper()
	var out string
	defer func() { s.t.Logf("$ %s%s", command, out) }()
	harness.Until(s.t, command+"to print\n"+shown, func() bool {
		out, _ = s.run(command)
		return listing.Matches(shown, out)
	})
}

// runListings types the listings that contain these texts, and compares the output that they show. As a reader would, it waits for
// a collector to start, and repeats a command that only reads.
func (s *shell) runListings(texts ...string) {
	s.t.Helper()
	reads := regexp.MustCompile(`^(logbraid (logs|errors|query|stats|verify|healthcheck)|cat|curl \S+ \S+/select/\S+) `)
	collector := regexp.MustCompile(`logbraid (?:collect --dir (\S+)|run )`)
	for _, text := range texts {
		for _, step := range s.page.With(text).Steps() {
			switch {
			case step.Output == "":
				s.must(step.Command)
			case reads.MatchString(strings.TrimSpace(step.Command) + " "):
				s.awaitOutput(step.Command, step.Output)
			default:
				if out, _ := s.run(step.Command); !listing.Matches(step.Output, out) {
					s.t.Fatalf("%sprints\n%s\nbut the page shows\n%s", step.Command, out, step.Output)
				}
			}
			if m := collector.FindStringSubmatch(step.Command); m != nil && listing.Background(step.Command) {
				s.until("logbraid healthcheck --dir " + cmp.Or(m[1], "logs"))
			}
		}
	}
}
