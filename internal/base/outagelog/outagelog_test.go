package outagelog

import (
	"io"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
)

func TestEndFollowsOnlyAShownWarningOfAnOutage(t *testing.T) {
	const end = "level=INFO msg=over outage_lasted=3s\n"
	for _, tt := range []struct {
		name  string
		level slog.Level
		log   func(*slog.Logger)
		ends  int
	}{
		{"warnings", slog.LevelWarn, func(l *slog.Logger) { l.WarnContext(Warning(), "a"); l.WarnContext(Warning(), "b") }, 1},
		{"error", slog.LevelWarn, func(l *slog.Logger) { l.With("k", 1).ErrorContext(Warning(), "a") }, 1},
		{"other warning", slog.LevelWarn, func(l *slog.Logger) { l.Warn("a") }, 0},
		{"lowered to info", slog.LevelInfo, func(l *slog.Logger) { l.InfoContext(Warning(), "a") }, 0},
		{"only errors are wanted", slog.LevelError, func(l *slog.Logger) { l.ErrorContext(Warning(), "a") }, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			tracker := NewTracker(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: tt.level})))
			for range 2 {
				tt.log(tracker.Logger())
				time.Sleep(3 * time.Second)
				tracker.End("over")
				tracker.End("over")
			}
			if got := out.String(); strings.Count(got, end) != 2*tt.ends || strings.Count(got, "over") != 2*tt.ends {
				t.Errorf("%s: want %d ends for each of two outages, got:\n%s", tt.name, tt.ends, got)
			}
		})
	}
}

func TestDefaultDiagnosticsShowEachCauseOnce(t *testing.T) {
	const everyEvent = "lost refused full full password password reminder over lost over"
	for name, tt := range map[string]struct {
		logger       func(io.Writer, slog.Level) *slog.Logger
		otherReports bool
		want         string
	}{
		"default":               {diagnostics.Logfmt, false, "lost full full password reminder over lost over"},
		"default, in a wrapper": {diagnostics.Logfmt, true, "full full password reminder over"},
		"another logger":        {diagnostics.Verbatim, true, everyEvent},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			tracker := NewTracker(tt.logger(&out, slog.LevelWarn))
			tracker.OtherReportsUnreachable = func() bool { return tt.otherReports }
			causes := map[string]string{"lost": Unreachable, "refused": Unreachable, "password": "denied", "reminder": "denied"}
			for event := range strings.FieldsSeq(everyEvent) {
				time.Sleep(time.Minute)
				if event == "reminder" {
					time.Sleep(remindAfter)
				}
				if event == "over" {
					tracker.End(event)
				} else {
					tracker.Logger().WarnContext(diagnostics.Note{Cause: causes[event]}.In(Warning()), event)
				}
			}
			var got []string
			for _, m := range regexp.MustCompile(`msg=(\w+)`).FindAllStringSubmatch(out.String(), -1) {
				got = append(got, m[1])
			}
			if strings.Join(got, " ") != tt.want {
				t.Errorf("%s: got %s, want %s", name, got, tt.want)
			}
		})
	}
}
