//go:build unix

package remote

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestToken(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, line(1, "row"))
	page := servePage(t, dir)
	file := "LOGBRAID_HTTP_TOKEN_FILE=" + testutil.WriteFile(t, filepath.Join(t.TempDir(), "token"), token+"\n")
	short := "LOGBRAID_HTTP_TOKEN=" + token[:15]
	askWith(t, []string{file}, "logs", page).expect(t, 0, "row")
	askWith(t, []string{tokenEnv + "x", "LOGBRAID_DIR=" + withToken(page) + "#tz=local"}, "logs").expect(t, 0, "row")
	askWith(t, nil, "logs", page).expect(t, 1, "it needs a token")
	askWith(t, []string{tokenEnv + "x"}, "logs", page).expect(t, 1, "it refuses the token")
	askWith(t, []string{short}, "serve", "--http", "0", dir).expect(t, 2, "at least 16")
}

func TestTokenFileOfAWindowsEditor(t *testing.T) {
	t.Parallel()
	wide := strings.Join(strings.Split(token+"\r\n", ""), "\x00")
	for content, want := range map[string]string{
		"\ufeff" + token + "\r\n":  token,
		"\xff\xfe" + wide + "\x00": token,
		"\xfe\xff\x00" + wide:      token,
		"\ufeff":                   "",
		"\xff\xfe":                 "",
	} {
		file := testutil.WriteFile(t, filepath.Join(t.TempDir(), "token"), content)
		if got, err := (remote.TokenSettings{TokenFile: file}).Resolve(); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q, and an error if that is empty", content, got, err, want)
		}
	}
}

func TestTokenPastedIntoABrowser(t *testing.T) {
	t.Parallel()
	page := servePage(t, writeLog(t, line(1, "row")))
	for pasted, want := range map[string]int{token: 200, url.QueryEscape(token): 200, token + "+": 403, "": 403} {
		response := testutil.Value(http.Get(page + "/?token=" + pasted))
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("%q: got %s, want %d", pasted, response.Status, want)
		}
	}
}

func TestURLWithoutSchemeDoesNotShowTheToken(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, line(1, "GET /?token=0000000000"))
	address := strings.TrimPrefix(withToken(servePage(t, dir)), "http://")
	for _, command := range []string{"logs", "logs -f --dir", "serve --http 0 --dir", "python read --follow --dir"} {
		ask(t, append(strings.Fields(command), address)...).expect(t, 1, "must begin with http://")
	}
	for _, command := range []string{"verify", "tasks --dir", "stats --dir"} {
		ask(t, append(strings.Fields(command), address)...).expect(t, 1)
	}
	for _, command := range []string{"jobs", "stats", "stats --http", "page --host"} {
		ask(t, append(strings.Fields(command), address)...).expect(t, 2)
	}
	ask(t, "logs", dir, "--grep", "token=0000000000").expect(t, 0, "GET /?token=0000000000")
}

func TestMistakesDoNotShowTheToken(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := writeLog(t, line(1, "row"))
	page := servePage(t, dir)
	short := "LOGBRAID_HTTP_TOKEN=" + token[:15]
	askWith(t, []string{short}, "logs", page).expect(t, 2, "at least 16")
	askWith(t, []string{short}, "logs", dir).expect(t, 0, "row")
	askWith(t, []string{short}, "run", "--http", "0", "--dir", t.TempDir(), "--", "true").expect(t, 2, "at least 16")
	askWith(t, []string{tokenEnv, "LOGBRAID_HTTP_TOKEN_FILE=token"}, "logs", page).expect(t, 2, "cannot be combined")
	askWith(t, []string{"LOGBRAID_HTTP_TOKEN_FILE=" + token}, "logs", page).expect(t, 2, "cannot be read")
	for _, mistyped := range []string{withToken(page + "x"), filepath.Clean(withToken(page)), page + "/token=" + token} {
		ask(t, "jobs", mistyped).expect(t, 2, "is not valid")
	}
	ask(t, "tasks", withToken(page)).expect(t, 2)
}

// A service's or a job's output is kept where others read it.
func TestStartupDoesNotShowAGivenToken(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	leader := start(t, "run", "--dir", dir, "--http", "0", "--", "sh", "-c", "env; echo is running; exec sleep 1000")
	awaitOutput(t, leader, "is running")
	askWith(t, nil, "run", "--dir", dir, "--http", "0", "--", "true").expect(t, 0, "watch it in a browser")
	server := start(t, "serve", "--http", "0", dir)
	awaitOutput(t, server, "http://")
	ask(t, "logs", strings.TrimSpace(server.Stdout())).expect(t, 0, "collector started")
	for _, p := range []*harness.Process{leader, server} {
		if strings.Contains(p.Stdout()+p.Stderr(), token[:12]) {
			t.Errorf("the output shows the token: %s", p.Output())
		}
	}
}

func TestTokenOpensOnlyTheLog(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, line(1, "row"))
	testutil.Must(t, os.Mkdir(layout.StatePath(dir), 0o700))
	state := testutil.WriteFile(t, layout.StatePath(dir, "private.jsonl"), line(1, "private"))
	address := servePage(t, dir)
	page := testutil.Value(remote.PageFromEnv(withToken(address)))
	for source, want := range map[string]bool{dir + "/app.jsonl": true, state: false, layout.StateDir + "/private.jsonl": false} {
		if err := page.Call(t.Context(), "records", map[string]string{"source": source}, new(any)); (err == nil) != want {
			t.Errorf("reading %s: %v", source, err)
		}
	}
	if response := get(t, address+"/"+layout.StateDir+"/private.jsonl"); response.StatusCode != http.StatusNotFound {
		t.Errorf("a state file: %s", response.Status)
	}
}

func TestHTTPSBehindAProxy(t *testing.T) {
	if runtime.GOOS == "darwin" {
		t.Skip("macOS ignores SSL_CERT_FILE")
	}
	t.Parallel()
	page := testutil.Value(url.Parse(servePage(t, writeLog(t, line(1, "row")))))
	proxy := httptest.NewTLSServer(http.StripPrefix("/logs/a", httputil.NewSingleHostReverseProxy(page)))
	defer proxy.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})
	trust := "SSL_CERT_FILE=" + testutil.WriteFile(t, filepath.Join(t.TempDir(), "ca.pem"), string(certificate))
	askWith(t, []string{trust}, "logs", withToken(proxy.URL+"/logs/a")).expect(t, 0, "row")
	ask(t, "logs", proxy.URL+"/logs/a").expect(t, 1, "certificate")
}

func TestPythonRead(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3")
	}
	long.Costly(t)
	t.Parallel()
	const script = `
import logbraid, subprocess, sys
class Popen(subprocess.Popen):
    def __init__(self, command, **options):
        assert "token" not in str(command), command
        super().__init__(command, **options)
subprocess.Popen = Popen
print(list(logbraid.read(sys.argv[1], filter="second", columns=["seq"])))`
	page := servePage(t, writeLog(t, line(1, "first")+line(2, "second")))
	python := harness.Start(t, harness.Command{
		Args: []string{"python3", "-B", "-W", "error", "-c", script, page + "/?token=" + url.QueryEscape(token)},
		Env:  []string{"PYTHONPATH=../../python", "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")},
	})
	python.WaitOK()
	if got := strings.TrimSpace(python.Stdout()); got != "[{'seq': 2}]" {
		t.Errorf("got %s, want the second record", got)
	}
}
