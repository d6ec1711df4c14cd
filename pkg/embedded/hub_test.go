package embedded

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The reason why the hub is unreachable is reported, without its password. tests/faults covers the rest.
func TestHubErrorIsReportedWithoutPassword(t *testing.T) {
	cfg := testConfig(t.TempDir())
	cfg.Hub = fmt.Sprintf("nats-leaf://m:secret@127.0.0.1:%d", freeport.Get(t))
	m, ctx := start(t, cfg), testutil.Context(t)
	for reason := ""; !strings.Contains(reason, "refused"); reason = m.leader().server.HubProblem() {
		if strings.Contains(reason, "secret") || ctx.Err() != nil {
			t.Fatalf(`got reason %q (context error: %v), want "refused" without the password`, reason, ctx.Err())
		}
		time.Sleep(time.Millisecond)
	}
	for _, wrong := range []string{"nats://m:secret@hub:4222", "nats-leaf://m:secret@", "nats-leaf://m:secret%@hub", "m:secret@hub"} {
		cfg.Hub = wrong
		if _, err := Start(context.Background(), cfg); err == nil || !strings.Contains(err.Error(), "LOGBRAID_HUB") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v, want an error that names LOGBRAID_HUB without the secret", wrong, err)
		}
	}
}
