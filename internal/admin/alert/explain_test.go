package alert

import (
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// takeDiagnostics waits, and returns the diagnostics since the last call.
func (s *scene) takeDiagnostics(after time.Duration) string {
	time.Sleep(after)
	synctest.Wait()
	fresh := s.diagnostics.String()[s.taken:]
	s.taken += len(fresh)
	return fresh
}

// wantExplained waits, and checks that the diagnostics since the last call match the patterns, one line each.
func (s *scene) wantExplained(after time.Duration, patterns ...string) {
	s.t.Helper()
	got := s.takeDiagnostics(after)
	want := ""
	for _, p := range patterns {
		want += ".*" + p + ".*\n"
	}
	if !regexp.MustCompile("^" + want + "$").MatchString(got) {
		s.t.Errorf("got the diagnostics\n%swant %q", got, patterns)
	}
	if strings.Contains(got, "payment") || strings.Contains(got, s.target) {
		s.t.Errorf("got log text or the target in\n%s", got)
	}
}

func TestDecisionsAreExplained(t *testing.T) {
	const (
		started = "below the alert level.* alert_level=warn"
		burst   = "held back.*a burst makes one message"
		sent    = `alerts were sent" alerts=\[[0-9a-f]{6}\] still_due=0`
	)
	scenes := map[string]func(*scene){
		"new, known and back": func(s *scene) {
			s.fail(3)
			s.wantExplained(15*time.Second, started, `is due" group=[0-9a-f]{6} reason="new group"`, burst, sent)
			s.failFor(5*time.Minute, 1)
			s.wantExplained(0, `no alert.*still known" alerts_after_silence_of=1h0m0s`)
			s.restartAfter(2 * time.Hour)
			s.wantExplained(betweenTicks, started)
			s.fail(1)
			s.wantExplained(15*time.Second, "is due.*back after a pause", burst, sent)
		},
		"a surge": func(s *scene) {
			s.becomeKnown()
			s.takeDiagnostics(0)
			s.failFor(3*time.Minute, 100)
			s.wantExplained(0, "is due.*reason=surge", burst, sent, "no alert.*surge has already alerted")
			s.wantExplained(20*time.Minute, burst, "is due.*end of a surge", sent)
		},
		"deaths": func(s *scene) {
			s.ending(record.Error, wire.MsgWorkerFailed, "w1", "")
			s.takeDiagnostics(15 * time.Second)
			s.ending(record.Error, wire.MsgWorkerFailed, "w2", "")
			s.wantExplained(3*time.Minute, "held back.*repeated deaths.*until=", "is due.*another death", burst, sent)
		},
		"the rate limit, and a failure": func(s *scene) {
			s.logError("disk full")
			s.takeDiagnostics(15 * time.Second)
			s.failNext(1)
			s.fail(1)
			s.wantExplained(3*time.Minute, "is due", "held back.*one message a minute", "were not sent", "WARN.*429", sent)
		},
		"another job sends": func(s *scene) {
			s.takeDiagnostics(0)
			job := s.startJob(s.target)
			time.Sleep(3 * time.Second)
			job.Close()
			s.wantExplained(0, "no alert from this job")
		},
		"many groups": func(s *scene) {
			for i := range maxExplanations + 10 {
				s.logger = fmt.Sprint("logger", i)
				s.fail(1)
			}
			got := s.takeDiagnostics(time.Minute)
			if n := strings.Count(got, " group="); n != maxExplanations || strings.Count(got, "omitting") != 1 {
				s.t.Errorf("got %d decisions, want %d and one notice:\n%s", n, maxExplanations, got)
			}
		},
		"debug is off": func(s *scene) {
			s.takeDiagnostics(0)
			s.verbosity.Set(slog.LevelInfo)
			s.fail(1)
			s.wantExplained(time.Minute)
		},
	}
	playScenesBetweenTicks(t, scenes, func(l *fakeCollector) {
		l.target = "https://chat.invalid/s3cret"
		l.verbosity.Set(slog.LevelDebug)
	})
}
