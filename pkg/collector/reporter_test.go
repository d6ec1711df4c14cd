package collector

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

func takeBodies(r *reporter) (bodies []string) {
	for _, rec := range r.take(nil) {
		bodies = append(bodies, string(rec.body))
	}
	return bodies
}

func TestFindingsOfTheStartGetItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReporter(slog.New(slog.DiscardHandler))
		r.reportError("found", "path", "app.log", "error", errors.New("damaged"))
		found := r.take(nil)
		r.queueRecord(record.Info, "other")
		time.Sleep(time.Second)
		r.prependStartRecord(found, newCollectorRecord(record.Info, "started"))
		want := []string{
			`{"time":"2000-01-01T00:00:01.000000000Z","level":"info","logger":"logbraid","msg":"started"`,
			`{"time":"2000-01-01T00:00:01.000000000Z","level":"error","logger":"logbraid","msg":"found","path":"app.log","error":"damaged"`,
			`{"time":"2000-01-01T00:00:00.000000000Z","level":"info","logger":"logbraid","msg":"other"`,
		}
		if got := takeBodies(r); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
