package collector

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDeniedLookupIsLoggedOnlyForOwnStream(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const lookup = "$JS.API.STREAM.INFO.LOGS"
	srv := natsserver.Start(t, func(o *server.Options) {
		narrow := &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{lookup}}}
		o.Users = []*server.User{{Username: "collector", Password: "test", Permissions: narrow}}
	})
	for stream, want := range map[string]bool{"LOGS": true, "OTHER": false} {
		diagnostics := testutil.Value(os.Create(filepath.Join(t.TempDir(), "diagnostics")))
		defer diagnostics.Close()
		cfg := Config{Dir: t.TempDir(), Prefix: strings.ToLower(stream), Diagnostics: slog.New(slog.NewTextHandler(diagnostics, nil))}
		cfg.Stream.Name = stream
		cfg.NATS.URL = "nats://collector:test@" + srv.Addr().String()
		c := testutil.Value(Start(testutil.Context(t), cfg))
		testutil.Until(t, "the denial", func() bool { return c.conn.LastError() != nil })
		testutil.Must(t, c.Close(testutil.Context(t)))
		if logged := testutil.ReadFile(t, diagnostics.Name()); strings.Contains(logged, lookup) != want {
			t.Errorf("stream %s: want a warning: %t; got:\n%s", stream, want, logged)
		}
	}
}
