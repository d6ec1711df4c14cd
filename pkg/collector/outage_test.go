package collector

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestOutageIsMarkedAndLoggedByItsLength(t *testing.T) {
	for _, c := range []struct {
		name       string
		checks     int
		every      time.Duration
		loggable   bool
		wantMarked bool
		wantDuring []string
		wantAfter  []string
	}{
		{"reconnection", 2, time.Second, true, false, nil, nil},
		{"restart of the server", 10, time.Second, true, true, nil, nil},
		{"pause of this process", 1, time.Hour, true, false, nil, nil},
		{"start before the server", 60, time.Second, false, true, nil, nil},
		{"long", 60, time.Second, true, true, []string{msgOutage}, []string{msgOutageOver}},
		{"checks that wait for a hung server", 8, 4 * time.Second, true, true, []string{msgOutage}, []string{msgOutageOver}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cause := errors.New("not connected to NATS")
				o := outageWatch{dir: t.TempDir(), reporter: newReporter(slog.New(slog.DiscardHandler))}
				testutil.Must(t, os.Mkdir(layout.StatePath(o.dir), 0o700))
				expect := func(when string, wantMarked bool, want []string) {
					t.Helper()
					var got []string
					for _, r := range o.reporter.take(nil) {
						got = append(got, r.msg)
					}
					marked := len(testutil.Value(os.ReadDir(layout.StatePath(o.dir)))) > 0
					if marked != wantMarked || !slices.Equal(got, want) {
						t.Errorf("%s: got marked %v and records %q, want %v and %q", when, marked, got, wantMarked, want)
					}
				}
				o.end()
				for range c.checks {
					time.Sleep(c.every)
					o.update(c.loggable, cause)
				}
				expect("during the outage", c.wantMarked, c.wantDuring)
				o.update(true, nil)
				expect("after it", false, c.wantAfter)
			})
		})
	}
}
