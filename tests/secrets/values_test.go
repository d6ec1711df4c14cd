//go:build unix

package secrets

import (
	"crypto/rsa"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const secret = "made-up-secret"

// standardValues returns values of the standard library whose secrets no stock logger shows.
func standardValues(t *testing.T) map[string]sample {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	req := testutil.Value(http.NewRequest(http.MethodGet, server.URL, nil))
	req.Header.Set("Authorization", "Bearer "+secret)
	resp := testutil.Value(server.Client().Do(req))
	defer resp.Body.Close()

	config := &tls.Config{ServerName: "orders", Certificates: server.TLS.Certificates}
	key := config.Certificates[0].PrivateKey.(*rsa.PrivateKey).D.String()
	cmd := exec.Command("true", "--fast")
	cmd.Env = []string{"DB_PASSWORD=" + secret}
	return map[string]sample{
		"exec.Cmd":              {cmd, secret, "--fast"},
		"list of exec.Cmd":      {[]*exec.Cmd{cmd}, secret, "--fast"},
		"http.Response":         {resp, secret, "404 Not Found"},
		"http.Request in a map": {map[string]any{"req": req}, secret, `"ProtoMajor":1`},
		"http.Server":           {&http.Server{Addr: "orders:443", TLSConfig: config}, key, "orders:443"},
		"http.Client":           {&http.Client{Transport: &http.Transport{TLSClientConfig: config, MaxIdleConns: 7}}, key, `"MaxIdleConns":7`},
		"tls.Config":            {config, key, "orders"},
	}
}

func TestValuesRevealNoMoreThanWithStockLoggers(t *testing.T) {
	for name, s := range standardValues(t) {
		t.Run(name, func(t *testing.T) {
			if stock := stockOutput(s.value); strings.Contains(stock, s.secret) {
				t.Fatalf("a stock logger shows the secret: %s", stock)
			}
			s.checkHidden(t)
		})
	}
}

// The setting stores values as earlier releases did.
func TestUpgradeSearchFindsRevealedValues(t *testing.T) {
	t.Setenv(revealVariable, "true")
	var revealed string
	for name, s := range standardValues(t) {
		line := storedByPath(t, s.value)["slog"]
		if !strings.Contains(line, s.secret) {
			t.Errorf("%s: got %s, want its secret", name, line)
		}
		revealed += strings.TrimSpace(line) + "\n"
	}
	harmless := strings.TrimSpace(storedByPath(t, struct{ Table, Token string }{Table: "orders"})["slog"]) + "\n"
	path := "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")
	shell := listing.Shell{T: t, Dir: t.TempDir(), Env: []string{path}}
	shell.Write("logs/app.jsonl", revealed+harmless)
	search := listing.Read(t, "../../docs/reference/upgrading.md").With("!TYPE").Script()
	shell.Check(search, revealed)
}
