//go:build unix

package commands

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestLogsPassesOnRecordsWhileItsPipeIsOpen(t *testing.T) {
	t.Parallel()
	p := startProgram(t, t.TempDir(), nil, "logs", "-")
	p.Send("2026-05-04T08:00:00Z ERROR queue is full")
	harness.Until(t, "the record", func() bool { return strings.Contains(p.Stdout(), "queue is full") })
	p.CloseInput()
	p.WaitOK()
}

// The lines after an error may be a part of its text, and the parser would wait for 200 of them.
func TestSteadyPrintsInAPipeDoNotHoldBackAnError(t *testing.T) {
	t.Parallel()
	p := startProgram(t, t.TempDir(), nil, "logs", "-")
	p.Send("2026-05-04T08:00:00Z INFO started")
	harness.Until(t, "the first record", func() bool { return strings.Contains(p.Stdout(), "started") })
	p.Send("2026-05-04T08:00:01Z ERROR queue is full")
	tick := time.Tick(50 * time.Millisecond)
	for prints := 0; !strings.Contains(p.Stdout(), "queue is full"); prints++ {
		if prints == 190 {
			t.Fatalf("got %q after %d prints, want the error", p.Stdout(), prints)
		}
		p.Send("step done")
		<-tick
	}
}
