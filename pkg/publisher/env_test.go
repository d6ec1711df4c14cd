package publisher

import (
	"bytes"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestEarlyLoggerStaysRedactedAfterDefaultHasClosed(t *testing.T) {
	for name, cfg := range map[string]Config{
		"ReplaceAttr":     {Console: io.Discard, ReplaceAttr: usualSlogRules},
		"ReplaceOriginal": {Console: io.Discard, ReplaceOriginal: usualSlogRules},
	} {
		t.Run(name, func(t *testing.T) {
			var console bytes.Buffer
			early := testutil.Value(New(Config{Console: &console, fromEnv: true}))
			defer early.close(t.Context())
			defer swapDefault(early)()
			check := func(want string) {
				t.Helper()
				console.Reset()
				early.Logger("").Warn("login", slog.String("password", "s3cret"))
				if got := console.String(); !strings.Contains(got, want) {
					t.Errorf("got %q on the console, want %s", got, want)
				}
			}

			configured := testutil.Value(New(cfg))
			SetDefault(configured)
			testutil.Must(t, configured.Close(t.Context()))
			check("password=***")

			SetDefault(early)
			check("password=s3cret")
		})
	}
}
