package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startReusing starts a master whose relays do not expire during a test.
func startReusing(t *testing.T, dir string) *Master {
	t.Helper()
	needsRelay(t)
	m := start(t, testConfig(dir))
	m.relays.ReuseFor = time.Hour
	return m
}

// A heldCommand runs its script when finish is called.
type heldCommand struct {
	*Cmd
	input io.Closer
	relay int // the process that reads its output
}

func startHeld(m *Master, name, script string, options ...func(*Cmd)) heldCommand {
	cmd := m.Command(context.Background(), name, "sh", "-c", "read _; "+script)
	for _, set := range options {
		set(cmd)
	}
	input := testutil.Value(cmd.StdinPipe())
	testutil.Value(0, cmd.Start())
	return heldCommand{cmd, input, m.listBuffers(name)[0].Info.PID}
}

// finish waits for the command, and returns its relay. The log shows how the command has ended.
func (c heldCommand) finish() (relay int) {
	_ = c.input.Close()
	_ = c.Wait()
	return c.relay
}

func withEnv(env ...string) func(*Cmd) { return func(c *Cmd) { c.Env = append(c.Env, env...) } }

// descriptorsOf returns what a process has open.
func descriptorsOf(pid int) (targets []string) {
	for _, link := range testutil.Value(filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))) {
		target, _ := os.Readlink(link)
		targets = append(targets, target)
	}
	return targets
}

// The oracle is the same commands with a new relay for each. A worker's token is valid for its name only, so a record in the
// log also shows that the relay has used the right one.
func TestReusedRelayLogsAsANewOneDoes(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	commands := []struct {
		script string
		option func(*Cmd)
	}{
		{"echo one; echo ERROR: two", withEnv("LOGBRAID_FIELDS=trial=17", "LOGBRAID_LEVELS=error")},
		{`printf 'Traceback (most recent call last):\n  File "a.py", line 1, in f\n    g(' >&2; exit 1`, withEnv()},
		{`printf '    h()\nValueError: three' >&2`, withEnv("LOGBRAID_FIELDS=trial=18")},
		{`printf 'a\0\0\0\1\2'`, withEnv()},
		{`printf 'b\0\0\0\1\2'`, withEnv()},
		{`[ -t 1 ] && printf '\033[31mfour'`, func(c *Cmd) { c.TTY = true }},
		{"[ -t 1 ] || echo five >&2", func(c *Cmd) { c.Stdout = io.Discard }},
		{"echo six; kill -9 $$", withEnv("LOGBRAID_MAX_RECORD=8KiB")},
		{`printf '%09000d\n' 7`, withEnv()},
	}
	logOf := func(reuseFor time.Duration) (records []string, relays []int) {
		dir := t.TempDir()
		m := startReusing(t, dir)
		m.relays.ReuseFor = reuseFor
		var idleDescriptors [][]string
		for i, c := range commands {
			cmd := startHeld(m, fmt.Sprint("request-", i), c.script, c.option)
			relays = append(relays, cmd.finish())
			idleDescriptors = append(idleDescriptors, descriptorsOf(cmd.relay))
			if _, err := os.Stat(environment(cmd.Env)["_LOGBRAID_RELAY"]); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("command %d: got %v for its relay's directory, want that to be removed", i, err)
			}
		}
		if distinct := slices.CompactFunc(idleDescriptors, slices.Equal); len(distinct) != 1 {
			t.Errorf("want the same descriptors after each command, got %q", distinct)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
		for _, e := range readLog(t, dir) {
			if strings.HasPrefix(e.Worker, "request-") {
				records = append(records, fmt.Sprintln(e.Worker, e.Level, e.Logger, e.Msg, e.Error, e.Stack, e.Trial))
			}
		}
		slices.Sort(records) // the master logs an exit in the background
		return records, slices.Compact(relays)
	}
	want, newRelays := logOf(time.Nanosecond)
	got, reusedRelays := logOf(time.Hour)
	if len(newRelays) != len(commands) || len(reusedRelays) != 1 {
		t.Errorf("got the relays %v and %v, want one for each command, and then one for all", newRelays, reusedRelays)
	}
	if len(want) < len(commands) || !slices.Equal(got, want) {
		t.Errorf("got\n%.300q\nwant\n%.300q", got, want)
	}
}

func TestChangedMasterGetsANewRelay(t *testing.T) {
	long.Costly(t)
	m := startReusing(t, t.TempDir())
	var limit syscall.Rlimit
	testutil.Must(t, syscall.Getrlimit(syscall.RLIMIT_STACK, &limit))
	defer func() { testutil.Must(t, syscall.Setrlimit(syscall.RLIMIT_STACK, &limit)) }()
	umask := syscall.Umask(0o022)
	defer syscall.Umask(umask)
	n := 0
	next := func() heldCommand {
		n++
		return startHeld(m, fmt.Sprint("w", n), "echo hello")
	}
	for what, change := range map[string]func(){
		"environment": func() { t.Setenv("TZ", fmt.Sprint("Etc/GMT+", n%12)) },
		"directory": func() {
			pwd := os.Getenv("PWD")
			t.Chdir(t.TempDir())
			t.Setenv("PWD", pwd)
		},
		"umask": func() { syscall.Umask(syscall.Umask(0o022) ^ 0o005) },
		"limit": func() {
			testutil.Must(t, syscall.Setrlimit(syscall.RLIMIT_STACK, &syscall.Rlimit{Cur: 4<<20 + uint64(n)<<12, Max: limit.Max}))
		},
	} {
		idle := next().finish()
		if again := next().finish(); again != idle {
			t.Errorf("before a change of the %s: got relay %d, want %d again", what, again, idle)
		}
		change()
		busy := next()
		if busy.relay == idle || !platform.ProcessExited(idle) {
			t.Errorf("after a change of the %s: relay %d is still running, and the command has %d", what, idle, busy.relay)
		}
		change()
		if !platform.ProcessExited(busy.finish()) {
			t.Errorf("the relay of a command has outlasted a change of the %s", what)
		}
	}
}

func TestMasterThatDropsPrivilegesGetsANewRelay(t *testing.T) {
	t.Parallel()
	needsRelay(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir := testutil.PublicTempDir(t)
	testutil.Must(t, os.Chown(dir, otherUser, otherUser))
	got := startRole(t, "drop-privileges", "LOGBRAID_DIR="+dir).Rest()
	if want := []string{"nothing: kept", "groups: ended", "group: ended", "user: ended"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

const otherUser = 65534

func init() { otherRoles["drop-privileges"] = roleDropPrivileges }

// roleDropPrivileges is a master that prints, for each change, what the next command does to the idle relay.
func roleDropPrivileges() {
	m := testutil.Value(Start(context.Background(), testConfig(os.Getenv("LOGBRAID_DIR"))))
	defer m.Close(context.Background())
	m.relays.ReuseFor = time.Hour
	idle := startHeld(m, "first", "true").finish()
	after := func(what string, err error) {
		testutil.Value(0, err)
		relay := startHeld(m, what, "true").finish()
		fmt.Println(what+":", map[bool]string{false: "kept", true: "ended"}[platform.ProcessExited(idle)])
		idle = relay
	}
	after("nothing", nil)
	after("groups", syscall.Setgroups([]int{otherUser}))
	after("group", syscall.Setgid(otherUser))
	after("user", syscall.Setuid(otherUser))
}

func TestFewRelaysStayIdleAndCloseEndsThem(t *testing.T) {
	t.Parallel()
	m := startReusing(t, t.TempDir())
	var commands []heldCommand
	for i := range 6 {
		commands = append(commands, startHeld(m, fmt.Sprint("w", i), "echo hello"))
	}
	var relays []int
	for _, c := range commands {
		relays = append(relays, c.finish())
	}
	idle := slices.DeleteFunc(relays, platform.ProcessExited)
	if len(idle) != 4 {
		t.Fatalf("got the idle relays %v, want 4", idle)
	}
	testutil.Must(t, syscall.Kill(idle[0], syscall.SIGSTOP))
	testutil.Must(t, m.Close(testutil.Context(t)))
	if left := slices.DeleteFunc(idle, platform.ProcessExited); len(left) > 0 {
		t.Errorf("the idle relays %v have outlasted Close", left)
	}
}

func TestClosedPoolKeepsNoRelay(t *testing.T) {
	t.Parallel()
	m := startReusing(t, t.TempDir())
	cmd := startHeld(m, "w1", "true")
	m.relays.Close()
	if !platform.ProcessExited(cmd.finish()) {
		t.Error("the relay of a command that has ended after Close is still running")
	}
}

func TestIdleRelayExpires(t *testing.T) {
	t.Parallel()
	m := startReusing(t, t.TempDir())
	m.relays.ReuseFor = 500 * time.Millisecond
	relay := startHeld(m, "w1", "true").finish()
	testutil.Until(t, "the relay has ended", func() bool { return platform.ProcessExited(relay) })
}

func TestKilledIdleRelayIsReplacedWithoutAFinding(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := startReusing(t, dir)
	relay := startHeld(m, "w1", "echo hello").finish()
	testutil.Must(t, syscall.Kill(relay, syscall.SIGKILL))
	testutil.Until(t, "the relay has ended", func() bool { return platform.ProcessExited(relay) })
	if next := startHeld(m, "w2", "echo hello").finish(); next == os.Getpid() {
		t.Error("the master has read the output, want a new relay")
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	all := readLog(t, dir)
	if v := m.Stats().Collector.Verdict; count(all, func(e entry) bool { return e.Msg == "hello" }) != 2 || !v.Complete() {
		t.Errorf("want 2 lines and a complete verdict, got %v and %+v", v, all)
	}
}

// A descriptor without close-on-exec, as syscall.Pipe and C libraries make them, reaches every child.
func TestIdleRelayHoldsNoDescriptorOfTheMaster(t *testing.T) {
	m := startReusing(t, t.TempDir())
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer filesystem.CloseAll(r, w)
	stray := testutil.Value(syscall.Dup(int(w.Fd())))
	defer syscall.Close(stray)
	pipe := testutil.Value(os.Readlink(fmt.Sprint("/proc/self/fd/", stray)))
	open := descriptorsOf(startHeld(m, "w1", "true").finish())
	if len(open) == 0 || slices.Contains(open, pipe) {
		t.Errorf("want an idle relay without %s, got the descriptors %q", pipe, open)
	}
}

func TestRelayThatHasWarnedOrForwardedIsNotReused(t *testing.T) {
	t.Parallel()
	m := startReusing(t, t.TempDir())
	for name, option := range map[string]func(*Cmd){
		"warned":    withEnv("LOGBRAID_LEVLES=info"),
		"forwarded": func(c *Cmd) { c.Tee, c.Stdout = true, io.Discard },
	} {
		if !platform.ProcessExited(startHeld(m, name, "echo hello", option).finish()) {
			t.Errorf("the relay that has %s is still running", name)
		}
	}
}
