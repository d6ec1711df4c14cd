package alert

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The target may be what kills the process, so it must not get the alert at every start.
func TestKillDuringSendRepeatsTheAlertOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		dieInSend := func(msg string) {
			time.Sleep(time.Second)
			a := l.start()
			l.logError("%s", msg)
			a.Close()
			testutil.Must(t, os.WriteFile(a.watcher.statePath(), l.whileSending, 0o600))
		}
		dieInSend("disk full")
		l.wantAlerts("disk full")
		dieInSend("no route to host")
		l.wantAlerts("disk full | ERROR orders[w1]\nshop: new error: no route to host")
		l.start().Close()
		if got := l.takeAlerts(); len(got) != 1 || !strings.HasPrefix(got[0], "shop: new error: no route") || strings.Contains(got[0], "disk") {
			t.Errorf("got %q, want only the alert that was interrupted once", got)
		}
		if !strings.Contains(l.diagnostics.String(), "disk full") {
			t.Errorf("got the diagnostics %q, want the alert that was given up", &l.diagnostics)
		}
		l.start().Close()
		l.wantAlerts()
	})
}

func TestDelivery(t *testing.T) {
	playScenes(t, map[string]func(*scene){
		"a failing target is logged once, which does not alert": func(s *scene) {
			s.failNext(3)
			s.logError("disk full")
			time.Sleep(15 * time.Second)
			if got := s.alerter.Status(); !got.Failing() || !strings.Contains(got.LastError, "429") {
				s.t.Errorf("got the status %+v, want a failure", got)
			}
			s.wantAfter(10*time.Minute, "disk full")
			s.ending(record.Warn, msgTargetFails, wire.CollectorWorkerName, "")
			s.wantAfter(5 * time.Minute)
			if got := s.alerter.Status(); got != (Status{Sent: 1, Failed: 3}) {
				s.t.Errorf("got the status %+v, want 1 sent and 3 failed", got)
			}
			if want := []string{msgTargetFails, msgTargetWorks}; !slices.Equal(s.ownRecords, want) {
				s.t.Errorf("got the records %q, want %q", s.ownRecords, want)
			}
		},
		"Retry-After counts for a minute at most": func(s *scene) {
			s.retryAfter = 10 * time.Minute
			s.failNext(1)
			s.logError("disk full")
			s.wantAfter(75*time.Second, "disk full")
		},
		"an outage does not wait behind an error": func(s *scene) {
			s.logError("disk full")
			s.wantAfter(15*time.Second, "disk full")
			s.beginOutage()
			s.wantAfter(15*time.Second, "not arriving")
		},
		"an error in the backlog does not wait behind the end of the outage": func(s *scene) {
			s.beginOutage()
			s.wantAfter(5*time.Minute, "not arriving")
			s.endOutage()
			s.wantAfter(15*time.Second, "can arrive again")
			s.logError("disk full")
			s.wantAfter(15*time.Second, "disk full")
		},
		"an outage does not wait for the retry of an error": func(s *scene) {
			s.retryAfter = time.Minute
			s.failNext(1)
			s.logError("disk full")
			s.wantAfter(15 * time.Second)
			s.beginOutage()
			s.wantAfter(15*time.Second, "not arriving")
			s.wantAfter(time.Minute, "disk full")
		},
		"an outage and an error share the last message": func(s *scene) {
			s.logError("disk full")
			s.beginOutage()
			s.alerter.Close()
			s.wantAlerts("since 00:00:45Z\nshop: new error: disk full")
			s.alerter = s.start()
		},
	}, func(*fakeCollector) {})
}

// Virtual time stands still while the log is read, so the test takes the steps of an alerter that is behind.
func TestErrorOvertakesAFloodOfWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		a := newAlerter(l.config(), l.receive)
		testutil.Must(t, a.watcher.groupNewRecords(time.Second))
		for range 3 {
			l.log(record.Warn, "retrying")
			l.logError("disk full")
		}
		time.Sleep(time.Second)
		l.log(record.Warn, "certificate has expired")
		a.watcher.findCommitted()
		a.watcher.groupErrorsAhead(time.Second)
		testutil.Must(t, a.sendDue(a.allAlerts(), time.Second))
		l.wantAlerts("disk full | ERROR orders[w0] | 3 times in a second on w0\non ")
		a.watcher.closeLog()

		a = l.start()
		l.logError("disk full")
		a.Close()
		l.wantAlerts("3 times in a second on w1\nshop: new warning: certificate has expired")
		for _, g := range a.watcher.groups.All() {
			if g.IsError() && g.Count != 4 {
				t.Errorf("got a count of %d errors, want 4", g.Count)
			}
		}
	})
}

func TestFilesThatWereDeletedUnreadAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		loseFiles := func(n uint64) {
			a := l.start()
			l.log(record.Info, "read")
			a.Close()
			l.log(record.Info, "not read")
			testutil.Must(t, os.Remove(filepath.Join(l.dir, "app.jsonl")))
			l.file.To = collector.Place{Generation: l.file.To.Generation + n}
			l.log(record.Info, "in a later file")
			start(l.config(), func(context.Context, Message) error { return errors.New("refused") }).Close()
			l.start().Close()
		}
		loseFiles(2)
		l.wantAlerts("logbraid: alerts may be missing: 2 log files were deleted unread")
		loseFiles(1)
		l.wantAlerts()
		time.Sleep(time.Hour)
		l.start().Close()
		l.wantAlerts("1 log file was deleted unread")
	})
}

func TestFilesThatWereReadBeforeAKillDoNotAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		a := l.start()
		l.log(record.Info, "read")
		time.Sleep(time.Second + betweenTicks)
		for range 3 {
			testutil.Must(t, os.Remove(filepath.Join(l.dir, "app.jsonl")))
			l.mu.Lock()
			l.file.To = collector.Place{Generation: l.file.To.Generation + 1}
			l.mu.Unlock()
			l.log(record.Info, "read")
			time.Sleep(3 * time.Second)
		}
		statePath := layout.StatePath(l.dir, layout.AlertsFile)
		atTheKill := testutil.ReadFile(t, statePath)
		a.Close()
		testutil.WriteFile(t, statePath, atTheKill)
		l.start().Close()
		l.wantAlerts()
	})
}

func TestJobIsToldThatAnotherLevelApplies(t *testing.T) {
	for level, want := range map[record.Level]int{record.Warn: 1, record.Error: 0} {
		synctest.Test(t, func(t *testing.T) {
			l := newFakeCollector(t)
			l.level = record.Error
			holder := l.startJob("a")
			defer holder.Close()
			synctest.Wait()
			l.level = level
			job := l.startJob("a")
			time.Sleep(3 * time.Second)
			job.Close()
			if got := strings.Count(l.diagnostics.String(), "LOGBRAID_ALERT_LEVEL=error"); got != want {
				t.Errorf("at level %s: got %d notices, want %d: %s", level, got, want, &l.diagnostics)
			}
		})
	}
}
