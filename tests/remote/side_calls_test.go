//go:build unix

package remote

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFollowersRetryTheCallsForTheJobField(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const refusals = 14 // more attempts than fit into a question's retries
	page := httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(servePage(t, writeLog(t, line(1, "first"))))))
	startRefused := func(command string) (*harness.Process, *atomic.Int64) {
		attempts := new(atomic.Int64)
		proxy := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
			if path.Base(r.URL.Path) == "fingerprint" && attempts.Add(1) <= refusals {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			page.ServeHTTP(w, r)
		})
		return start(t, withDirs(strings.Fields(command), proxy)...), attempts
	}
	const columns = " --columns msg,logbraid_job"
	interrupted, attempts := startRefused("logs -f --retry-for forever" + columns)
	harness.Until(t, "a retry", func() bool { return attempts.Load() > 1 })
	interrupted.Signal(syscall.SIGINT)
	interrupted.WaitOK()

	var followers []*harness.Process
	for _, command := range []string{
		"logs -f" + columns, "python read --follow --filter logbraid_job!=x", "python read --follow --column msg --column logbraid_job",
	} {
		p, _ := startRefused(command)
		followers = append(followers, p)
	}
	question, _ := startRefused("logs" + columns)
	answer{code: question.Wait(), stderr: question.Stderr()}.expect(t, 1, "502")
	for _, p := range followers {
		awaitOutput(t, p, "first")
	}
}

func TestInterruptedFollowerShowsNoRecordWithoutItsJob(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--columns=msg,logbraid_job", "--filter=not logbraid_job=x"} {
		dir := writeLog(t, line(1, "first"))
		page := httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(servePage(t, dir))))
		var refusing, refused atomic.Bool
		proxy := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
			if path.Base(r.URL.Path) == "fingerprint" && refusing.Load() {
				refused.Store(true)
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			page.ServeHTTP(w, r)
		})
		follower := start(t, "logs", "-f", flag, proxy)
		awaitOutput(t, follower, "first")
		refusing.Store(true)
		testutil.AppendFile(t, dir+"/app.jsonl", line(2, "second"))
		harness.Until(t, "a call for the job field", refused.Load)
		follower.Signal(syscall.SIGINT)
		follower.WaitOK()
		if got := follower.Stdout(); strings.Contains(got, "second") {
			t.Errorf("%s: got %q, want no record whose job is unknown", flag, got)
		}
	}
}
