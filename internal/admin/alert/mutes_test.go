package alert

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// group returns the group with a text, as "logbraid errors" forms it.
func (l *fakeCollector) group(text string) *groups.Group {
	l.t.Helper()
	set := groups.NewSet(record.Warn)
	for line := range strings.Lines(testutil.ReadFile(l.t, filepath.Join(l.dir, "app.jsonl"))) {
		set.Add([]byte(strings.TrimSpace(line)))
	}
	for _, g := range set.All() {
		if strings.Contains(g.Text, text) {
			return g
		}
	}
	l.t.Fatalf("no group has the text %q", text)
	return nil
}

func (l *fakeCollector) mute(g *groups.Group, period time.Duration) {
	l.t.Helper()
	_, err := marks.Mute(l.t.Context(), l.dir, g, time.Now().Add(period))
	testutil.Must(l.t, err)
}

func (l *fakeCollector) resolve(g *groups.Group) {
	l.t.Helper()
	_, err := marks.Resolve(l.t.Context(), l.dir, g)
	testutil.Must(l.t, err)
	time.Sleep(time.Millisecond) // so that the next record is dated after it
}

func TestMutesAndResolves(t *testing.T) {
	const (
		back    = "shop: error is back after it was resolved: payment failed"
		goesOn  = "shop: error goes on after its mute: payment failed"
		payment = "payment failed"
	)
	playScenesBetweenTicks(t, map[string]func(*scene){
		"a resolved error alerts once, and its rates begin again": func(s *scene) {
			s.becomeKnown()
			s.resolve(s.group(payment))
			s.wantAfter(2 * time.Minute)
			s.kill()
			s.fail(100)
			s.wantAfter(15*time.Second, back+" | ERROR orders[w1] | 100 records since then")
			s.kill()
			s.failFor(10*time.Minute, 100)
			s.wantAlerts()
		},
		"a record from before the resolve does not alert": func(s *scene) {
			s.becomeKnown()
			s.resolve(s.group(payment))
			s.backlog(time.Minute, 1)
			s.wantAfter(2 * time.Minute)
			s.fail(1)
			s.wantAfter(15*time.Second, back)
		},
		"a resolve ends a mute": func(s *scene) {
			s.becomeKnown()
			s.mute(s.group(payment), 5*time.Minute)
			s.failFor(time.Minute, 1)
			s.resolve(s.group(payment))
			s.failFor(10*time.Minute, 1)
			s.wantAlerts(back)
		},
		"a muted flood alerts once after its mute": func(s *scene) {
			s.becomeKnown()
			s.mute(s.group(payment), 10*time.Minute)
			s.failFor(5*time.Minute, 100)
			s.restartAfter(0)
			s.logError("disk full")
			s.failFor(5*time.Minute, 100)
			s.wantAlerts("shop: new error: disk full | ERROR orders[w0]\non ")
			s.failFor(5*time.Minute, 100)
			s.wantAlerts(goesOn)
		},
		"an error that has stopped does not alert after its mute": func(s *scene) {
			s.becomeKnown()
			s.mute(s.group(payment), 5*time.Minute)
			s.fail(100)
			s.wantAfter(10 * time.Minute)
		},
		"a mute ends while no job runs": func(s *scene) {
			s.becomeKnown()
			s.alerter.Close()
			s.mute(s.group(payment), 5*time.Minute)
			time.Sleep(10 * time.Minute)
			s.alerter = s.start()
			s.failFor(5*time.Minute, 1)
			s.wantAlerts(goesOn)
		},
		"a mute stops an alert that is pending": func(s *scene) {
			s.fail(1)
			time.Sleep(groupWait / 2)
			s.mute(s.group(payment), time.Hour)
			s.restartAfter(0)
			s.wantAfter(time.Minute)
		},
		"a muted warning does not mute the error of its stack": func(s *scene) {
			s.fields = tracebackField
			s.log(record.Warn, payment)
			s.wantAfter(2*time.Minute, "new warning")
			s.mute(s.group(payment), time.Hour)
			s.fail(1)
			s.wantAfter(time.Minute, "new error")
		},
		"a muted error alerts when it becomes fatal": func(s *scene) {
			s.fields = tracebackField
			s.becomeKnown()
			s.mute(s.group(payment), time.Hour)
			s.failFor(time.Minute, 1)
			s.log(record.Fatal, payment)
			s.wantAfter(time.Minute, goesOn)
		},
		"a merge does not repeat the alert of a resolve": func(s *scene) {
			logNames := func(names string) {
				for name := range strings.FieldsSeq(names) {
					s.logError("no price for %s", name)
				}
				time.Sleep(2 * time.Minute)
			}
			logNames("ann bob cy dan eve fay")
			s.resolve(s.group("ann"))
			logNames("ann")
			s.wantAlerts("new error", "back after it was resolved")
			logNames("gus hal ida ann")
			s.group("no price for *")
			if got := strings.Join(s.takeAlerts(), ""); strings.Contains(got, "resolved") {
				s.t.Errorf("got %q, want no second alert of the resolve", got)
			}
		},
		"a damaged file mutes nothing": func(s *scene) {
			s.becomeKnown()
			s.mute(s.group(payment), time.Hour)
			s.failFor(time.Minute, 1)
			testutil.WriteFile(s.t, layout.StatePath(s.dir, layout.MarksFile), `{"version":1,"marks":[`)
			s.failFor(3*time.Minute, 1)
			s.wantAlerts(goesOn)
			if n := strings.Count(s.diagnostics.String(), "is damaged"); n != 1 {
				s.t.Errorf("got %d warnings, want 1: %s", n, &s.diagnostics)
			}
		},
	}, func(*fakeCollector) {})
}
