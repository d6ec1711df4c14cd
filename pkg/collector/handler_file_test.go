package collector

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFileOverflowWarnsOnce(t *testing.T) {
	var diagnostics testutil.Buffer
	r := newRig(t, t.TempDir(), "json://DIR/{logger}.jsonl")
	h := r.router.handlers[0].(*fileHandler)
	h.fileLimit = 10 // one worker may take half
	h.reporter.log = slog.New(slog.NewTextHandler(&diagnostics, nil))
	p := newPublisher("etl", "w1")
	for seq := uint64(1); seq <= 8; seq++ {
		p.log(1, record.Info, fmt.Sprint("l", seq), "m")
		r.enqueue(p, seq, seq)
		r.commitNext()
		clear(h.reporter.throttles) // as if much time had passed
		want := 0
		if seq > 5 {
			want = 1
		}
		if got := strings.Count(diagnostics.String(), "%other.jsonl"); got != want {
			t.Fatalf("got %d warnings after %d loggers, want %d: %s", got, seq, want, diagnostics.String())
		}
	}
}
