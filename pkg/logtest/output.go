package logtest

import (
	"io"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// An output shows a test's records when the test fails.
//
// Without -v, package testing keeps a test's text until the test ends, and loses it if the process exits first. So before a
// foreseeable exit, the records are printed to standard error.
type output struct {
	t testing.TB

	mu       sync.Mutex
	live     io.Writer // gets each record at once; nil if they wait for the test's end
	unshown  []byte    // the records that an exit would lose
	timedOut bool      // the deadline is close
}

func newOutput(t testing.TB) *output {
	o := &output{t: t}
	t.Cleanup(o.finish)
	// A benchmark or fuzz test logs without end, and a framework's TB, such as Ginkgo's, may lack Output.
	test, isTest := t.(*testing.T)
	if !isTest {
		return o
	}
	o.live = test.Output() // at once, since a test that panics has not failed yet when it is cleaned up
	if deadline, ok := deadlineOf(test); ok {
		left := time.Until(deadline)
		timer := time.AfterFunc(left-min(left/10, maxTimeoutMargin), o.onDeadline)
		t.Cleanup(func() { timer.Stop() })
	}
	return o
}

// maxTimeoutMargin is how long before the timeout of "go test" the records are printed. A busy machine needs some time.
const maxTimeoutMargin = 2 * time.Second

func deadlineOf(t *testing.T) (deadline time.Time, ok bool) {
	defer func() { _ = recover() }() // Deadline panics in a synctest bubble, which has no real clock
	return t.Deadline()
}

func (o *output) add(r record.Record) {
	text := record.AppendText(nil, r.Line, record.TextOptions{Stack: true})
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.live != nil {
		_, _ = o.live.Write(text)
	}
	if o.live == nil || !testing.Verbose() {
		o.unshown = append(o.unshown, text...)
	}
	if r.Level == record.Fatal || o.timedOut {
		o.printLocked()
	}
}

func (o *output) onDeadline() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.timedOut = true
	o.printLocked()
}

func (o *output) printLocked() {
	_, _ = os.Stderr.Write(o.unshown)
	o.unshown = nil
}

func (o *output) finish() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.live == nil && o.t.Failed() {
		o.t.Logf("logged:\n%s", o.unshown)
	}
	o.live = nil // a test that has ended panics on a write
	o.unshown = nil
}
