package relay

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const mainPID, terminated = 1, -15

// A trackerFixture runs childTracker.watch in virtual time. Its processes 2 and 3 each have an open task.
type trackerFixture struct {
	*childTracker
	t     *testing.T
	ended sync.Map
	log   chan string
}

func newTrackerFixture(t *testing.T) *trackerFixture {
	f := &trackerFixture{t: t, log: make(chan string, 16)}
	f.childTracker = newChildTracker(ending.StateDir(t.TempDir()), func(pid int) bool { _, ok := f.ended.Load(pid); return ok })
	f.setStatus(commandStatus{PID: mainPID})
	for pid := 2; pid <= 3; pid++ {
		f.write(fmt.Sprint(pid, ".context"), fmt.Sprintf("+1 0 {\"trial\":%d}\n%d\n", pid, time.Now().UnixNano()))
	}
	go f.watch(t.Context().Done(), func() {}, func() {
		for _, e := range f.takeRecords(flushDue) {
			f.put(e.Line)
		}
	})
	return f
}

func (f *trackerFixture) write(name, text string) {
	testutil.WriteFile(f.t, filepath.Join(string(f.stateDir), name), text)
}

func (f *trackerFixture) put(line *encode.Line) {
	if line == nil {
		return
	}
	var r struct {
		Level, Msg, Error string
		Trial             int
	}
	if err := json.Unmarshal(append(line.Finish(4096), '}'), &r); err != nil {
		f.t.Error(err)
	}
	f.log <- strings.TrimSpace(fmt.Sprintf("%s %s %d %s", r.Level, r.Msg, r.Trial, r.Error))
}

func (f *trackerFixture) end(pid int) { f.ended.Store(pid, true) }

func (f *trackerFixture) report(exit output.ExitReport) {
	if exit.Expected && exit.Code < 0 { // the module marks a child before it terminates it
		f.write(fmt.Sprint(exit.PID, ".asked"), "")
	}
	f.end(exit.PID)
	f.put(f.OnExit(exit))
}

func TestChildExitsAreLoggedOnceWithinFiveSeconds(t *testing.T) {
	failure := output.ExitReport{PID: 2, Parent: mainPID, Code: 7}
	request := output.ExitReport{PID: 3, Parent: mainPID, Code: terminated, Expected: true}
	raised := output.ExitReport{PID: 2, Parent: mainPID, Code: 1, Expected: true}
	daemon := output.ExitReport{PID: 3, Parent: mainPID, Code: terminated, Expected: true, Daemon: true}
	const died, failed, stopped = "error child process died 2", "error child process failed 2", " stopped by its parent"
	for name, c := range map[string]struct {
		play func(*trackerFixture)
		want string
	}{
		"vanishes":             {func(f *trackerFixture) { f.end(2) }, died},
		"vanishes with a pipe": {func(f *trackerFixture) { f.end(2); f.OnDisconnect(2) }, died},
		"only closes its pipe": {func(f *trackerFixture) { f.OnDisconnect(2) }, ""},
		"has no task":          {func(f *trackerFixture) { f.write("2.context", ""); f.end(2) }, ""},
		"reported soon":        {func(f *trackerFixture) { f.end(2); f.OnDisconnect(2); time.Sleep(2 * time.Second); f.report(failure) }, failed},
		"reported late":        {func(f *trackerFixture) { f.end(2); time.Sleep(time.Minute); f.report(failure) }, died + "|" + failed},
		"ends with the job":    {func(f *trackerFixture) { f.end(2); f.end(mainPID) }, "warn task cut short 2"},
		"job ends by itself":   {func(f *trackerFixture) { f.end(2); f.setStatus(commandStatus{PID: mainPID, Ended: true}) }, died},
		"is supervised":        {func(f *trackerFixture) { f.setStatus(commandStatus{PID: 2, Supervised: true}); f.end(2) }, ""},
		"asked, never reaped":  {func(f *trackerFixture) { f.write("3.asked", ""); f.end(3) }, "warn task cut short 3" + stopped},
		"after a death":        {func(f *trackerFixture) { f.report(failure); time.Sleep(4 * time.Second); f.report(request) }, failed + "|info task cut short 3" + stopped},
		"before its report":    {func(f *trackerFixture) { f.report(request); f.report(failure) }, failed + "|info task cut short 3" + stopped},
		"long after a death":   {func(f *trackerFixture) { f.report(failure); time.Sleep(6 * time.Second); f.report(request) }, failed + "|warn task cut short 3" + stopped},
		"death is no sibling":  {func(f *trackerFixture) { f.report(output.ExitReport{PID: 2, Parent: 9, Code: 7}); f.report(request) }, failed + "|warn task cut short 3" + stopped},
		"after an exception":   {func(f *trackerFixture) { f.report(raised); f.report(request) }, "warn task cut short 2|warn task cut short 3" + stopped},
		"daemon at the exit":   {func(f *trackerFixture) { f.report(daemon) }, "info task cut short 3" + stopped},
	} {
		for _, phase := range []time.Duration{time.Millisecond, idleScanEvery - time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				f := newTrackerFixture(t)
				time.Sleep(phase)
				c.play(f)
				time.Sleep(5 * time.Second)
				var got []string
				for len(f.log) > 0 {
					got = append(got, <-f.log)
				}
				time.Sleep(time.Minute)
				if strings.Join(got, "|") != c.want || len(f.log) > 0 {
					t.Errorf("%s at %v: got %q and %d later, want %q", name, phase, got, len(f.log), c.want)
				}
			})
		}
	}
}

// One signal kills the whole job, and the command is the last process to be seen as ended.
func TestKilledJobWarnsOfUnfinishedChildTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTrackerFixture(t)
		f.setStatus(commandStatus{PID: mainPID, Orphaned: true})
		f.end(2)
		f.end(3)
		time.AfterFunc(time.Second, func() { f.end(mainPID) })
		for _, e := range f.finish() {
			f.put(e.Line)
		}
		if got, want := <-f.log+"|"+<-f.log, "warn task cut short 2|warn task cut short 3"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
