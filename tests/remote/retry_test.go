//go:build unix

package remote

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A movablePage is a URL whose page a test replaces.
type movablePage struct {
	*httptest.Server
	handler atomic.Pointer[http.Handler]
}

func newMovablePage(t *testing.T, pageURL string) *movablePage {
	p := new(movablePage)
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { (*p.handler.Load()).ServeHTTP(w, r) }))
	t.Cleanup(p.Close)
	p.moveTo(pageURL)
	return p
}

func (p *movablePage) moveTo(pageURL string) {
	var proxy http.Handler = httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(pageURL)))
	p.handler.Store(&proxy)
	p.CloseClientConnections()
}

func serveStatus(t *testing.T, status int) string {
	return serveFunc(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
}

func TestFollowerOfAPartThatIsDown(t *testing.T) {
	t.Parallel()
	dirs := []string{writeLog(t, line(1, "first")), writeLog(t, "")}
	up := servePage(t, dirs[0])
	part := newMovablePage(t, up)
	patient := start(t, "logs", "-f", "--retry-for", "forever", part.URL, servePage(t, dirs[1]))
	impatient := start(t, "logs", "-f", "--retry-for", "50ms", part.URL)
	awaitOutput(t, patient, "first")
	awaitOutput(t, impatient, "first")

	part.moveTo(serveStatus(t, http.StatusBadGateway))
	answer{code: impatient.Wait(), stderr: impatient.Stderr()}.expect(t, 1, "retrying for 50ms")
	testutil.AppendFile(t, dirs[0]+"/app.jsonl", line(2, "meanwhile"))
	testutil.AppendFile(t, dirs[1]+"/app.jsonl", line(3, "healthy"))
	awaitOutput(t, patient, "healthy")
	part.moveTo(up)
	awaitOutput(t, patient, "meanwhile")

	another := testutil.Value(page.ServeDirs(t.Context(), page.ListenConfig{Address: "127.0.0.1:0", Token: "another-" + token}, dirs[:1]))
	defer another.Close()
	part.moveTo(remote.Name(another.URL))
	answer{code: patient.Wait(), stderr: patient.Stderr()}.expect(t, 1, "refuses the token")
}

// A warehouse leaves its loop for each partial batch.
func TestConsumersLoopMayBeginDuringAnOutage(t *testing.T) {
	t.Parallel()
	up := servePage(t, writeLog(t, line(1, "first")))
	part := newMovablePage(t, up)
	log := testutil.Value(consumer.Start(t.Context(), consumer.Config{Dir: withToken(part.URL), Follow: true, RetryFor: consumer.Forever}))
	defer log.Close()
	part.moveTo(serveFunc(t, func(http.ResponseWriter, *http.Request) { part.moveTo(up) }))
	for r, err := range log.Records(testutil.Context(t)) {
		if err != nil || r.Msg != "first" {
			t.Errorf("got %q, %v; want the first record", r.Msg, err)
		}
		return
	}
	t.Error("got no record")
}

// These followers do not retry, so each would fail if it took its own suspension for a stall.
func TestSuspensionIsNoStall(t *testing.T) {
	long.Full(t)
	t.Parallel()
	dir := writeLog(t, line(1, "first"))
	pageURL := servePage(t, dir)
	var followers []*harness.Process
	for range 6 {
		p := start(t, "logs", "-f", "--retry-for", "0", pageURL)
		awaitOutput(t, p, "first")
		p.Pause()
		followers = append(followers, p)
	}
	time.Sleep(10 * time.Second) // the suspension, which exceeds the stall timeout
	testutil.AppendFile(t, dir+"/app.jsonl", line(2, "second"))
	for _, p := range followers {
		p.Continue()
		awaitOutput(t, p, "second")
	}
}
