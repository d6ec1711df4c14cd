package natsconn

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALongHandoverIsAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := QuietDuringHandover(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})))
		time.Sleep(time.Hour)
		log.Warn(msgConnectionLost)
		log.Warn("refused")
		time.Sleep(errorLogInterval)
		log.Warn("still refused")
		if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "still refused") {
			t.Error(got)
		}
	})
}
