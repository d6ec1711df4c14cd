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
		refused             string
		namesApps, isOutage bool
	}{
		{`Publish to "logs.pricer.w1"`, true, true},
		{`Publish to "$JS.API.INFO"`, false, true},
		{`Subscription to "_INBOX.abc.*"`, false, true},
		{`Subscription to "logs.>"`, false, false},
	} {
		var out strings.Builder
		tracker := outagelog.NewTracker(slog.New(slog.NewTextHandler(&out, nil)))
		e := &eventHandler{log: tracker.Logger()}
		e.logError(explainError(nil, fmt.Errorf("%w for %s", nats.ErrPermissionViolation, tt.refused)))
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
