package windows

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	system "golang.org/x/sys/windows"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkLedgers compares messages with the ledgers of pool.py: each record once and in order. The terminated child may have one
// more, whose call had not returned.
func (s *site) checkLedgers(where string, messages []string, atLeast int) {
	s.t.Helper()
	got := map[string][]string{}
	for _, msg := range messages {
		if words := strings.Fields(msg); len(words) == 3 && words[0] == "row" {
			got[words[1]] = append(got[words[1]], msg)
		}
	}
	ledgers, err := filepath.Glob(filepath.Join(s.dir, "*.ledger"))
	testutil.Must(s.t, err)
	total := 0
	for _, ledger := range ledgers {
		name, want := strings.TrimSuffix(filepath.Base(ledger), ".ledger"), s.lines(filepath.Base(ledger))
		if next := fmt.Sprintf("row %s %d", name, len(want)+1); strings.HasPrefix(name, "victim") && slices.Contains(got[name], next) {
			want = append(want, next)
		}
		if !slices.Equal(got[name], want) {
			s.t.Errorf("%s has %d records of %s, its ledger %d; or their order differs", where, len(got[name]), name, len(want))
		}
		total += len(want)
	}
	if total < atLeast || len(got) != len(ledgers) {
		s.t.Errorf("%d ledgers with %d records, want at least %d; %s has %d processes", len(ledgers), total, atLeast, where, len(got))
	}
	s.t.Logf("%s: %d records of %d processes", where, total, len(ledgers))
}

func (s *site) lines(name string) []string {
	return strings.FieldsFunc(s.await(name), func(r rune) bool { return r == '\r' || r == '\n' })
}

// pool runs pool.py, and checks the log and the handler object's file as soon as the script has ended.
func (s *site) pool(workers, each int, dir ...string) {
	s.t.Helper()
	p := s.script("pool.py", append([]string{fmt.Sprint(workers), fmt.Sprint(each)}, dir...)...).start()
	if out := p.expectExit(0); out != "done\r\n" || p.stderr.String() != "" {
		s.t.Errorf("stdout %q, stderr %q", out, &p.stderr)
	}
	var messages []string
	for _, r := range records(s.dir) {
		messages = append(messages, r.Msg)
		if r.Level != "info" {
			s.t.Errorf("%+v", r)
		}
	}
	s.checkLedgers("the log", messages, (workers+2)*each)
	s.checkLedgers("the handler's file", s.lines("own.log"), (workers+2)*each)
}

func TestPythonPool(t *testing.T) {
	s := newSite(t)
	s.pool(2, 200, "logs")
	s.awaitExit()
	s.checkNoTempFiles()
}

// TestPythonChildOutlivesScript: the background process serves the child of a killed script, and ends after it.
func TestPythonChildOutlivesScript(t *testing.T) {
	s := newSiteAt(t, "site-packages") // as pip install --user has it
	p := s.script("orphan.py").start()
	s.await("started")
	p.kill()
	s.openGate("go")
	s.awaitExit()
	for _, msg := range []string{"parent", "child before", "child after"} {
		if len(s.find(msg)) != 1 {
			t.Errorf("%q is not there once: %+v\n%s", msg, records(s.dir), &p.stderr)
		}
	}
}

// relayAddress is the name and the secret of the background process's pipe.
func (s *site) relayAddress() string {
	files, err := filepath.Glob(filepath.Join(s.dir, "temp", "*", "socket"))
	if err != nil || len(files) != 1 {
		s.t.Fatal("the relay's address:", files, err)
	}
	return testutil.ReadFile(s.t, files[0])
}

// TestPythonBackgroundProcessKilled: the script runs on, is warned once, and logs to stderr.
func TestPythonBackgroundProcessKilled(t *testing.T) {
	s := newSite(t)
	p := s.script("pause.py").start()
	s.await("started")
	for _, pid := range s.runningPIDs() {
		terminate(t, pid, 1)
	}
	s.openGate("go")
	p.expectExit(0)
	for _, text := range []string{"its process was killed", "root: after", "root: late child"} {
		if strings.Count(p.stderr.String(), text) != 1 {
			t.Errorf("stderr does not have %q once:\n%s", text, &p.stderr)
		}
	}
}

// TestPythonPipesArePrivate reads the ACLs of the relay's pipe and of the pipe for handlers=.
func TestPythonPipesArePrivate(t *testing.T) {
	s := newSite(t)
	p := s.script("pause.py").start()
	user, err := system.GetCurrentProcessToken().GetTokenUser()
	testutil.Must(t, err)
	const owner, localSystem, administrators = "S-1-3-4", "S-1-5-18", "S-1-5-32-544"
	for _, address := range []string{s.await("started"), s.relayAddress()} {
		name, _, _ := strings.Cut(address, " ")
		allowed := allowedToOpen(t, name)
		others := slices.DeleteFunc(slices.Clone(allowed), func(sid string) bool {
			return slices.Contains([]string{user.User.Sid.String(), owner, localSystem, administrators}, sid)
		})
		if len(allowed) == 0 || len(others) > 0 {
			t.Errorf("%s is open to %v", name, allowed)
		}
	}
	s.openGate("go")
	p.expectExit(0)
	s.awaitExit()
}

func allowedToOpen(t *testing.T, name string) (sids []string) {
	t.Helper()
	var pipe system.Handle
	testutil.Until(t, name, func() bool {
		var err error
		pipe, err = system.CreateFile(system.StringToUTF16Ptr(name), system.GENERIC_READ, 0, nil, system.OPEN_EXISTING, 0, 0)
		return err == nil
	})
	defer system.CloseHandle(pipe)
	descriptor, err := system.GetSecurityInfo(pipe, system.SE_KERNEL_OBJECT, system.DACL_SECURITY_INFORMATION)
	testutil.Must(t, err)
	acl, _, err := descriptor.DACL()
	testutil.Must(t, err)
	for i := uint32(0); acl != nil && i < uint32(acl.AceCount); i++ {
		var ace *system.ACCESS_ALLOWED_ACE
		testutil.Must(t, system.GetAce(acl, i, &ace))
		sids = append(sids, (*system.SID)(unsafe.Pointer(&ace.SidStart)).String())
	}
	return sids
}

// TestPythonUnderRun: a call is one record with its fields, and the script prints what it prints alone.
func TestPythonUnderRun(t *testing.T) {
	s := newSite(t)
	alone, wrapped := s.script("console.py").start(), s.wrappedScript("console.py").start()
	if got, want := wrapped.expectExit(0), alone.expectExit(0); got != want || !strings.Contains(want, "INFO inner") {
		t.Errorf("stdout %q, alone %q", got, want)
	}
	if got, _, _ := strings.Cut(wrapped.stderr.String(), "logbraid: "); got != alone.stderr.String() {
		t.Errorf("stderr %q, alone %q", got, &alone.stderr)
	}
	if outer := s.find("outer"); count(s.dir, "outer") != 1 || len(outer) != 1 || outer[0]["rows"] != 120.0 || len(s.find("inner")) != 1 {
		t.Errorf("%v in %+v", outer, records(s.dir))
	}
}

func TestPythonConsoleURLAndUncaughtException(t *testing.T) {
	s := newSite(t)
	p := s.script("urls.py").start()
	if out := p.expectExit(1); !strings.Contains(out, "shown") || len(s.find("shown")) != 1 || len(s.find("uncaught exception")) != 1 {
		t.Errorf("stdout %q, stderr %q, log %+v", out, &p.stderr, records(s.dir))
	}
	s.awaitExit()
}

// TestPythonReadResumes: the record at which a loop is left comes again, and none before it.
func TestPythonReadResumes(t *testing.T) {
	s := newSite(t)
	p := s.script("resume.py").start()
	if got, want := strings.Fields(p.expectExit(0)), strings.Fields("20  1 10 20  1 10 20"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v\n%s", got, want, &p.stderr)
	}
	s.awaitExit()
}

// TestPythonSendsToRemoteMaster: without dir, a script with a join token sends to that master.
func TestPythonSendsToRemoteMaster(t *testing.T) {
	s := newSite(t)
	m := startMaster(t, s.dir, "LOGBRAID_LISTEN=127.0.0.1:0")
	s.env = append(s.env, "LOGBRAID_JOIN="+s.await("token"), "LOGBRAID_BUFFER_DIR="+filepath.Join(s.dir, "buffers"))
	s.pool(2, 200)
	m.close()
	s.awaitExit()
}

// TestPythonSlowHandlerGetsAllRecordsOnBlockExit at the end of a with block.
func TestPythonSlowHandlerGetsAllRecordsOnBlockExit(t *testing.T) {
	s := newSite(t)
	p := s.script("slow.py").start()
	if out := p.expectExit(0); out != "40\r\n" || p.stderr.String() != "" {
		t.Errorf("stdout %q, stderr %q", out, &p.stderr)
	}
	s.awaitExit()
}

// TestPythonManyChildren has, in its long form, more children than WaitForMultipleObjects takes handles.
func TestPythonManyChildren(t *testing.T) {
	s, size := newSite(t), long.Or(4, 70)
	p := s.script("crowd.py", fmt.Sprint(size)).start()
	if out := p.expectExit(0); out != fmt.Sprint(size, "\r\n") || p.stderr.String() != "" {
		t.Errorf("stdout %q, stderr %q", out, &p.stderr)
	}
	if hello, goodbye := len(s.find("hello")), len(s.find("goodbye")); hello != size || goodbye != size {
		t.Errorf("%d first and %d last records of %d children", hello, goodbye, size)
	}
	s.awaitExit()
}

// TestPythonCtrlC reaches the script, and not the background process.
func TestPythonCtrlC(t *testing.T) {
	s := newSite(t)
	p := s.script("interrupt.py")
	p.SysProcAttr = &syscall.SysProcAttr{CreationFlags: system.CREATE_NO_WINDOW} // a console of its own
	p.start().wait()
	if !strings.HasSuffix(p.stderr.String(), "KeyboardInterrupt\r\n") || len(s.find("cleaning up")) != 1 {
		t.Errorf("stderr %q, log %+v", &p.stderr, records(s.dir))
	}
	s.awaitExit()
}

// TestPythonVerifiesPipeServer: a pipe that has the name of a dead relay's gets no record.
func TestPythonVerifiesPipeServer(t *testing.T) {
	s := newSite(t)
	p := s.script("late.py").start()
	s.await("started")
	name, secret, _ := strings.Cut(s.relayAddress(), " ")
	for _, pid := range s.runningPIDs() {
		terminate(t, pid, 1)
	}
	handle, err := system.CreateNamedPipe(system.StringToUTF16Ptr(name), system.PIPE_ACCESS_DUPLEX, 0, system.PIPE_UNLIMITED_INSTANCES, 4096, 4096, 0, nil)
	testutil.Must(t, err)
	received := make(chan []byte, 1)
	go func() {
		_ = system.ConnectNamedPipe(handle, nil)
		pipe := os.NewFile(uintptr(handle), name)
		defer pipe.Close()
		_, _ = pipe.WriteString(strings.Repeat("?", len(secret)))
		data, _ := io.ReadAll(pipe)
		received <- data
	}()
	s.openGate("go")
	p.expectExit(0)
	testutil.Until(t, "the child's connection", func() bool { return len(received) > 0 })
	if data := <-received; len(data) > 0 {
		t.Errorf("the pipe got %q", data)
	}
}

// TestPythonChildTerminatedFromOutside: its death is one record, with its context. A child that its parent or a broken pool
// has terminated gets none.
func TestPythonChildTerminatedFromOutside(t *testing.T) {
	for name, start := range map[string]func(*site, string, ...string) *process{"dir": (*site).script, "run": (*site).wrappedScript} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			p := start(s, "deaths.py").start()
			var want, got []string
			kill := func(trial int) {
				pid, err := strconv.Atoi(s.await(fmt.Sprint("pid-", trial)))
				testutil.Must(t, err)
				terminate(t, uint32(pid), 1)
				want = append(want, fmt.Sprintf("error pid=%d status=1 trial=%d stack=<nil>", pid, trial))
			}
			kill(17)
			s.await("pid-37")
			kill(47)
			if out := strings.Fields(p.expectExit(0)); !slices.Equal(out, []string{"1", "-15", "BrokenProcessPool", "BrokenProcessPool"}) {
				t.Errorf("stdout %q, stderr %q", out, &p.stderr)
			}
			s.awaitExit()
			for _, r := range s.find("child process failed") {
				got = append(got, fmt.Sprintf("%v pid=%v status=%v trial=%v stack=%v", r["level"], r["pid"], r["exit_status"], r["trial"], r["stack"]))
			}
			if !slices.Equal(got, want) || count(s.dir, "child process") != len(want) {
				t.Errorf("got %q, want %q\n%+v", got, want, records(s.dir))
			}
			if name == "dir" { // a wrapper's relay starts before .ci/platforms has made os.RemoveAll work under Wine
				s.checkNoTempFiles()
			}
		})
	}
}
