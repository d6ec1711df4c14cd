package natsconn

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/outagelog"
)

func TestRefusalNamesAppsAndCountsAsOutage(t *testing.T) {
	for _, tt := range []struct {
		user, refused       string
		namesApps, isOutage bool
	}{
		{"worker", `Publish to "logs.pricer.w1"`, true, true},
		{"collector", `Publish to "logs.pricer.w1"`, false, true},
		{"worker", `Publish to "$JS.API.INFO"`, false, true},
		{"worker", `Subscription to "_INBOX.abc.*"`, false, true},
		{"worker", `Subscription to "logs.>"`, false, false},
	} {
		var out strings.Builder
		tracker := outagelog.NewTracker(slog.New(slog.NewTextHandler(&out, nil)))
		e := &eventHandler{log: tracker.Logger()}
		e.logError(config{Config{User: tt.user}}.explainError(nil, fmt.Errorf("%w for %s", nats.ErrPermissionViolation, tt.refused)))
		tracker.End("it is over")
		if got := out.String(); strings.Contains(got, " APPS ") != tt.namesApps || strings.Contains(got, "it is over") != tt.isOutage {
			t.Errorf("want %+v, got:\n%s", tt, got)
		}
	}
}

func TestOnlyALongHandoverHasAnEnd(t *testing.T) {
	for lasts, want := range map[time.Duration]bool{handoverGrace / 2: false, 2 * handoverGrace: true} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			tracker := outagelog.NewTracker(slog.New(slog.NewTextHandler(&out, nil)))
			e := &eventHandler{log: QuietDuringHandover(tracker.Logger())}
			e.onDisconnect(nil, nats.ErrStaleConnection)
			time.Sleep(lasts)
			e.logError(nats.ErrNoServers)
			tracker.End("it is over")
			if got := strings.Contains(out.String(), "it is over"); got != want {
				t.Errorf("after %v: got an end: %v, want %v\n%s", lasts, got, want, &out)
			}
		})
	}
}
