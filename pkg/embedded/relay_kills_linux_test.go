package embedded

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Masters run short commands on reused relays. Each master kills some of its relays and commands, and then itself. A command
// notes each line that it has printed in a file of its own, which is the oracle for the log.
func TestRandomKillsWithReusedRelays(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	needsRelay(t)
	dir, printed := t.TempDir(), t.TempDir()
	events := map[string]int{}
	for events["master"]+events["relay"]+events["command"] < long.Or(12, 1000) {
		master := startRole(t, "killer", "LOGBRAID_DIR="+dir, "PRINTED="+printed, fmt.Sprint("NUMBER=", events["master"]))
		for _, event := range master.Rest() {
			events[event]++
		}
		if state := master.Wait(); state.ExitCode() != -1 {
			t.Fatalf("TEST_SEED=%d: master %d has ended with %v, want a kill", long.Seed(), events["master"], state)
		}
		events["master"]++
	}
	testutil.Until(t, "all commands and relays have ended", func() bool { return !anyProcessHas("PRINTED=" + printed) })
	m := start(t, testConfig(dir))
	testutil.Must(t, m.Close(testutil.Context(t)))

	logged, reported := map[string]int{}, map[string]bool{}
	for _, e := range readLog(t, dir) {
		if e.Msg == wire.MsgOutputMissing {
			reported[e.Worker] = true
		}
		if e.Logger != "stdout" {
			continue
		}
		if e.Msg != fmt.Sprint(e.Worker, " prints ", logged[e.Worker]) || e.Worker != fmt.Sprint("c", e.Trial) {
			t.Fatalf("TEST_SEED=%d: got %+v, want line %d of that worker, with its field", long.Seed(), e, logged[e.Worker])
		}
		logged[e.Worker]++
	}
	lines, shortened := 0, 0
	for _, file := range testutil.Value(os.ReadDir(printed)) {
		name, want := file.Name(), int(testutil.Value(file.Info()).Size())
		lines += want
		if logged[name] < want {
			shortened++
		}
		// A command can be killed between a line and its note.
		if logged[name] > want+1 || logged[name] < want && !reported[name] {
			t.Errorf("TEST_SEED=%d: %s has printed %d lines, but the log has %d, and no report", long.Seed(), name, want, logged[name])
		}
	}
	summary := fmt.Sprintf("%v; %d commands with %d lines; %d reports, of which %d lack lines",
		events, len(logged), lines, len(reported), shortened)
	t.Log(summary)
	if len(reported) > events["relay"] || events["reuse"] == 0 {
		t.Errorf("TEST_SEED=%d: want some reuse, and a report only for a killed relay; got %s", long.Seed(), summary)
	}
}

// anyProcessHas reports whether a running process has a variable with this value.
func anyProcessHas(variable string) bool {
	for _, path := range testutil.Value(filepath.Glob("/proc/[0-9]*/environ")) {
		if env, _ := os.ReadFile(path); strings.Contains(string(env), variable+"\x00") {
			return true
		}
	}
	return false
}

func init() { otherRoles["killer"] = roleKiller }

// roleKiller is a master of TestRandomKillsWithReusedRelays. It prints the kind of each process that it kills, and "reuse" if
// its first two commands have had one relay.
func roleKiller() {
	number := testutil.Value(strconv.Atoi(os.Getenv("NUMBER")))
	m := testutil.Value(Start(context.Background(), testConfig(os.Getenv("LOGBRAID_DIR"))))
	m.relays.ReuseFor = time.Hour
	if startHeld(m, fmt.Sprint("a", number), "true").finish() == startHeld(m, fmt.Sprint("b", number), "true").finish() {
		fmt.Println("reuse")
	}
	const lanes = 3
	started := make(chan *os.Process)
	for lane := range lanes {
		go func() {
			random := rand.New(rand.NewPCG(long.Seed(), uint64(number*(lanes+1)+lane)))
			for id := number*1_000_000 + lane + 1; ; id += lanes {
				cmd := printer(m, id, 1+random.IntN(1<<random.IntN(12)))
				if cmd.Start() == nil {
					started <- cmd.Process
					_ = cmd.Wait() // it may be killed
				}
			}
		}()
	}
	random := rand.New(rand.NewPCG(long.Seed(), uint64(number*(lanes+1)+lanes)))
	for left := random.IntN(10); ; left-- {
		var command *os.Process
		for range 1 + random.IntN(4) {
			command = <-started
		}
		time.Sleep(time.Duration(random.IntN(100<<random.IntN(8))) * time.Microsecond) // to a random point of that command
		switch {
		case left == 0:
			testutil.Value(0, syscall.Kill(os.Getpid(), syscall.SIGKILL))
		case random.IntN(2) == 0:
			killRandomRelay(random)
		case command.Kill() == nil:
			fmt.Println("command")
		}
	}
}

// printer returns a command that prints numbered lines, and adds a byte to its file after each.
func printer(m *Master, id, lines int) *Cmd {
	const script = `exec 3>"$PRINTED/$LOGBRAID_WORKER"; i=0
		while [ $i -lt $1 ] && echo "$LOGBRAID_WORKER prints $i"; do printf x >&3; i=$((i+1)); done`
	cmd := m.Command(context.Background(), fmt.Sprint("c", id), "sh", "-c", script, "sh", fmt.Sprint(lines))
	cmd.Env = append(cmd.Env, fmt.Sprint("LOGBRAID_FIELDS=trial=", id))
	return cmd
}

// killRandomRelay kills a relay of this process, if it has one. The relay may be starting, busy or idle.
func killRandomRelay(random *rand.Rand) {
	var relays []*os.Process
	for _, dir := range testutil.Value(filepath.Glob("/proc/[0-9]*")) {
		process := testutil.Value(os.FindProcess(testutil.Value(strconv.Atoi(filepath.Base(dir))))) // first, since a PID can be reused
		defer process.Release()
		status, _ := os.ReadFile(dir + "/status")
		if !strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", os.Getpid())) {
			continue
		}
		if args, _ := os.ReadFile(dir + "/cmdline"); strings.HasPrefix(string(args), "logbraid-relay") {
			relays = append(relays, process)
		}
	}
	if len(relays) > 0 && testutil.OneOf(random, relays...).Kill() == nil {
		fmt.Println("relay")
	}
}
