package embedded_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// On loopback the page is either open, which is reported, or needs a token that is new at each start. Probes and metrics
// need none.
func TestStatusPageAuthIsOptionalOnLoopback(t *testing.T) {
	dir, tokens := t.TempDir(), map[string]bool{}
	for _, auth := range []bool{false, true, true} {
		var stderr bytes.Buffer
		m, err := embedded.Start(t.Context(), embedded.Config{
			Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, FSync: "never", HTTP: "0", HTTPAuth: auth,
			Diagnostics: diagnostics.Logfmt(&stderr, slog.LevelWarn),
		})
		testutil.Must(t, err)
		address, token, _ := strings.Cut(m.PageURL(), "?")
		if kept, err := page.LoadURL(dir, ""); kept != m.PageURL() || tokens[token] || (token != "") != auth {
			t.Errorf("auth %v: %s; the directory has %s, %v; want equal URLs, "+
				"with a new token if and only if auth is on",
				auth, m.PageURL(), kept, err)
		}
		tokens[token] = true
		for path, open := range map[string]bool{
			"": !auth, "search": !auth, "query": !auth, "live": !auth, "view": !auth, "search?" + token: true, "metrics": true, "livez": true, "readyz": true,
		} {
			response, err := http.Get(address + path)
			testutil.Must(t, err)
			response.Body.Close()
			if (response.StatusCode != http.StatusForbidden) != open {
				t.Errorf("auth %v: /%s: %s, want forbidden=%v", auth, path, response.Status, !open)
			}
		}
		testutil.Must(t, m.Close(t.Context()))
		if warned := strings.Contains(stderr.String(), "every account of this machine"); warned == auth {
			t.Errorf("auth %v: standard error has %q, want the warning about every account if and only if auth is off",
				auth, &stderr)
		}
	}
}
