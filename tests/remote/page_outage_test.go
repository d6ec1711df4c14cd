//go:build unix

package remote

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func errorLine(run string, seq int, msg string) string {
	return strings.NewReplacer(`"info"`, `"error"`, `"run":"r"`, `"run":"`+run+`"`).Replace(line(seq, msg))
}

// An outageRig is a page over two parts, of which one is about to fail. They begin with two errors; one of them is in both.
type outageRig struct {
	healthyDir, failingDir string
	url, failingURL        string
}

func newOutageRig(t *testing.T) *outageRig {
	shared := errorLine("a", 1, "in both parts")
	return &outageRig{healthyDir: writeLog(t, shared), failingDir: writeLog(t, shared+errorLine("b", 1, "before"))}
}

func (r *outageRig) serve(t *testing.T, failingAddress string) {
	r.failingURL = "http://" + failingAddress
	r.url = servePage(t, withToken(servePage(t, r.healthyDir)), withToken(r.failingURL))
	awaitEvent(t, r.url+"/view", `"errors":2,"newest"`, `"missed":""`)
}

func (r *outageRig) logToBoth(t *testing.T) {
	testutil.AppendFile(t, r.healthyDir+"/app.jsonl", errorLine("a", 2, "disk full"))
	testutil.AppendFile(t, r.failingDir+"/app.jsonl", errorLine("b", 2, "out of reach"))
}

func (r *outageRig) checkDuringOutage(t *testing.T) {
	awaitEvent(t, r.url+"/view", `"ok":false`, "cannot read "+r.failingURL, "Shown without "+r.failingURL, "disk full")
	awaitEvent(t, r.url+"/live", "disk full")
	note := "shown without " + r.failingURL
	for route, words := range map[string][]string{
		"/search": {note, `"total":2`}, "/summary": {note, "disk full"}, "/query?by=msg": {note, "disk full"},
		"/runs": {note}, "/tasks": {note}, "/records": {"disk full"},
	} {
		fetchRoute(t, r.url+route).expect(t, http.StatusOK, words...)
	}
	fetchRoute(t, r.url+"/download").expect(t, http.StatusBadGateway, r.failingURL)
}

func (r *outageRig) checkAfterOutage(t *testing.T) {
	awaitEvent(t, r.url+"/view", `"errors":4,"newest"`, `"missed":""`, "disk full", "out of reach")
	fetchRoute(t, r.url+"/search").expect(t, http.StatusOK, `"total":4`, `"notes":[]`)
}

func fetchRoute(t *testing.T, url string) answer {
	response := get(t, url)
	body := string(testutil.Value(io.ReadAll(response.Body)))
	if strings.Contains(body, token[:12]) {
		t.Errorf("%s shows the token: %s", url, body)
	}
	return answer{code: response.StatusCode, stdout: body}
}

func TestClusterPageThroughRestart(t *testing.T) {
	t.Parallel()
	r := newOutageRig(t)
	listen := page.ListenConfig{Address: fmt.Sprint("127.0.0.1:", freeport.Get(t)), Token: token}
	part := testutil.Value(page.ServeDirs(t.Context(), listen, []string{r.failingDir}))
	r.serve(t, listen.Address)
	part.Close()
	r.logToBoth(t)
	r.checkDuringOutage(t)
	ask(t, "errors", r.url).expect(t, 1, "cannot read "+r.failingURL)

	partialTail := get(t, r.url+"/live")
	part = testutil.Value(page.ServeDirs(t.Context(), listen, []string{r.failingDir}))
	defer part.Close()
	if _, err := io.ReadAll(partialTail.Body); err != nil {
		t.Errorf("the live tail without the part did not end at its return: %v", err)
	}
	r.checkAfterOutage(t)
}

func TestClusterPageThroughStall(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newOutageRig(t)
	proxy := harness.StartProxy(t, strings.TrimPrefix(servePage(t, r.failingDir), "http://"))
	r.serve(t, proxy.Addr())
	proxy.Set(harness.Drop, harness.Drop)
	r.logToBoth(t)
	r.checkDuringOutage(t)
	proxy.Set(harness.Pass, harness.Pass)
	proxy.Cut()
	r.checkAfterOutage(t)
}

// The part stays up, so no probe needs to fail.
func TestClusterPageThroughCut(t *testing.T) {
	t.Parallel()
	r := newOutageRig(t)
	proxy := harness.StartProxy(t, strings.TrimPrefix(servePage(t, r.failingDir), "http://"))
	r.serve(t, proxy.Addr())
	proxy.Cut()
	r.logToBoth(t)
	r.checkAfterOutage(t)
}
