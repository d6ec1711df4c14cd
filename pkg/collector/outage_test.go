package collector

import (
	"errors"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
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
		{"long", 60, time.Second, true, true, []string{wire.MsgOutage}, []string{wire.MsgOutageOver}},
		{"checks that wait for a hung server", 8, 4 * time.Second, true, true, []string{wire.MsgOutage}, []string{wire.MsgOutageOver}},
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
				stats := Stats{Verdict: verdict.Of()}
				for range c.checks {
					time.Sleep(c.every)
					o.update(c.loggable, cause)
				}
				expect("during the outage", c.wantMarked, c.wantDuring)
				o.fillStats(&stats)
				if stats.Verdict.Complete() == c.wantMarked {
					t.Errorf("got the verdict %q, which differs from what readers report", stats.Verdict)
				}
				o.update(true, nil)
				expect("after it", false, c.wantAfter)
			})
		})
	}
}

func TestOnlyLongOutagesAreKeptForAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := outageWatch{dir: t.TempDir(), reporter: newReporter(slog.New(slog.DiscardHandler))}
		o.end()
		for _, c := range []struct {
			cause    error
			seconds  int
			loggable bool
			want     bool
		}{
			{errStarting, 60, false, false},
			{errors.New("not connected"), 10, true, false},
			{errors.New("not connected"), 20, true, true},
			{errors.New("the disk is full"), 20, false, true},
		} {
			began := time.Now()
			for range c.seconds {
				time.Sleep(time.Second)
				o.update(c.loggable, c.cause)
			}
			during := o.lastLong.Load()
			o.update(true, nil)
			want := layout.Outage{Since: began, Reason: c.cause.Error()}
			if got := during != nil && *during == want; got != c.want {
				t.Errorf("%+v: got the outage %+v", c, during)
			}
			if after := o.lastLong.Load(); c.want && !after.Until.Equal(time.Now()) {
				t.Errorf("%+v: got the outage %+v, want it to have ended now", c, after)
			}
		}
	})
}

func TestSlowCommitsInARowAreNoHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h health
		h.markChecked()
		for range 3 {
			h.beginCommit(nil)
			time.Sleep(hangAfter - time.Second)
		}
		var s Stats
		h.fillStats(&s)
		if took := time.Since(s.Turned); took > hangAfter {
			t.Errorf("the writer seems to have hung for %s", took)
		}
	})
}

// The state directory may be on the volume that hangs, so the collector must not need to write there.
func TestHungWriterIsAnOutage(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	server, fs, dir := startServer(t), newFaultFS(), t.TempDir()
	c := server.start(t, Config{Dir: dir, FSync: "always", fs: fs})
	gate := make(chan struct{})
	fs.gate.Store(&gate)
	server.publish(t, "logs.shop.w1", "payment failed")
	testutil.Until(t, "readers to find the outage", func() bool {
		outage, found := layout.ReadOutage(dir)
		return found && outage.Reason == layout.HangReason
	})
	stats := c.Summary()
	if err := stats.Health(); err == nil || !strings.Contains(err.Error(), layout.HangReason) || stats.Verdict.Complete() {
		t.Errorf("got the health %v and the verdict %q, want the outage in both", err, stats.Verdict)
	}
	if _, err := os.Stat(layout.StatePath(dir, "outage.json")); err == nil && runtime.GOOS != "windows" {
		t.Error("the collector has written to its directory")
	}
	close(gate)
	testutil.Until(t, "the end of the outage", func() bool {
		_, found := layout.ReadOutage(dir)
		return !found && c.Summary().Health() == nil
	})
}
