//go:build unix

package collector

import (
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// fakeTerminal records what is written to it, and has a terminal's descriptor.
type fakeTerminal struct {
	testutil.Buffer
	fd uintptr
}

func (o *fakeTerminal) Fd() uintptr { return o.fd }

func TestRepeatsAreFoldedOnlyOnTerminal(t *testing.T) {
	ours, terminal, err := pty.Open()
	if err != nil {
		t.Skipf("no terminal: %v", err)
	}
	defer ours.Close()
	defer terminal.Close()
	for _, tt := range []struct {
		handlers string
		out      io.Writer
		lines    int
	}{
		{"json://DIR/app.jsonl console://stdout", &fakeTerminal{fd: terminal.Fd()}, maxShownRepeats + 1},
		{"json://DIR/app.jsonl console://stdout?repeats=all", &fakeTerminal{fd: terminal.Fd()}, 100},
		{"json://DIR/app.jsonl console://stdout", &testutil.Buffer{}, 100},
		{"console://stdout", &fakeTerminal{fd: terminal.Fd()}, 100},
	} {
		r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: strings.Fields(tt.handlers), ConsoleOut: tt.out})
		p := newPublisher("etl", "w1")
		p.log(100, record.Error, "l", "refused")
		r.enqueue(p, 1, 100)
		r.commitNext()
		testutil.Must(t, r.router.close(t.Context()))
		if shown := tt.out.(interface{ String() string }).String(); strings.Count(shown, "refused") != tt.lines {
			t.Errorf("%s on a %T: want \"refused\" %v times, got:\n%s", tt.handlers, tt.out, tt.lines, shown)
		}
	}
}
