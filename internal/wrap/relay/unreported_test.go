package relay

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/ending"
)

const mainPID, terminated = 1, -15

// A family runs children.watch in virtual time. Its processes 2 and 3 each have an open task.
type family struct {
	*children
	t     *testing.T
	ended sync.Map
	log   chan string
}

func newFamily(t *testing.T) *family {
	f := &family{t: t, log: make(chan string, 16)}
	f.children = newChildren(ending.StateDir(t.TempDir()), func(pid int) bool { _, ok := f.ended.Load(pid); return ok })
	f.follow(commandNews{PID: mainPID})
	for pid := 2; pid <= 3; pid++ {
		f.write(fmt.Sprint(pid, ".context"), fmt.Sprintf("+1 0 {\"trial\":%d}\n%d\n", pid, time.Now().UnixNano()))
	}
	go f.watch(t.Context().Done(), func() {}, func() {
		for _, e := range f.collect(onlyDue) {
			f.put(e.Line)
		}
	})
	return f
}

func (f *family) write(name, text string) {
	if err := os.WriteFile(filepath.Join(string(f.states), name), []byte(text), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

func (f *family) put(line *encode.Line) {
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

func (f *family) end(pid int) { f.ended.Store(pid, true) }

func (f *family) report(exit output.Exit) {
	f.end(exit.PID)
	f.put(f.Exited(exit))
}

func TestEndsAreLoggedOnceWithinFiveSeconds(t *testing.T) {
	failure := output.Exit{PID: 2, Parent: mainPID, Code: 7}
	request := output.Exit{PID: 3, Parent: mainPID, Code: terminated, Expected: true}
	raised := output.Exit{PID: 2, Parent: mainPID, Code: 1, Expected: true}
	daemon := output.Exit{PID: 3, Parent: mainPID, Code: terminated, Expected: true, Daemon: true}
	const died, failed, stopped = "error child process died 2", "error child process failed 2", " stopped by its parent"
	for name, c := range map[string]struct {
		play func(*family)
		want string
	}{
		"vanishes":             {func(f *family) { f.end(2) }, died},
		"vanishes with a pipe": {func(f *family) { f.end(2); f.Disconnected(2) }, died},
		"only closes its pipe": {func(f *family) { f.Disconnected(2) }, ""},
		"has no task":          {func(f *family) { f.write("2.context", ""); f.end(2) }, ""},
		"reported soon":        {func(f *family) { f.end(2); f.Disconnected(2); time.Sleep(2 * time.Second); f.report(failure) }, failed},
		"reported late":        {func(f *family) { f.end(2); time.Sleep(time.Minute); f.report(failure) }, died + "|" + failed},
		"ends with the job":    {func(f *family) { f.end(2); f.end(mainPID) }, "warn task cut short 2"},
		"job ends by itself":   {func(f *family) { f.end(2); f.follow(commandNews{PID: mainPID, Ended: true}) }, died},
		"is supervised":        {func(f *family) { f.follow(commandNews{PID: 2, Supervised: true}); f.end(2) }, ""},
		"asked, never reaped":  {func(f *family) { f.write("3.asked", ""); f.end(3) }, "warn task cut short 3" + stopped},
		"after a death":        {func(f *family) { f.report(failure); time.Sleep(4 * time.Second); f.report(request) }, failed + "|info task cut short 3" + stopped},
		"before its report":    {func(f *family) { f.report(request); f.report(failure) }, failed + "|info task cut short 3" + stopped},
		"long after a death":   {func(f *family) { f.report(failure); time.Sleep(6 * time.Second); f.report(request) }, failed + "|warn task cut short 3" + stopped},
		"death is no sibling":  {func(f *family) { f.report(output.Exit{PID: 2, Parent: 9, Code: 7}); f.report(request) }, failed + "|warn task cut short 3" + stopped},
		"after an exception":   {func(f *family) { f.report(raised); f.report(request) }, "warn task cut short 2|warn task cut short 3" + stopped},
		"daemon at the exit":   {func(f *family) { f.report(daemon) }, "info task cut short 3" + stopped},
		"old module exits":     {func(f *family) { f.write("2.context", "+1 0 {}\n"); f.report(output.Exit{PID: 2, Parent: mainPID}) }, ""},
	} {
		for _, phase := range []time.Duration{time.Millisecond, idleCheck - time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				f := newFamily(t)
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
func TestCommandDiesLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFamily(t)
		f.follow(commandNews{PID: mainPID, Orphaned: true})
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
