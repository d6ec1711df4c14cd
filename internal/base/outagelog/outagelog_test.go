package outagelog

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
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
