//go:build unix

package remote

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestErrorsOutlastsAFailedCallForMarks(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, strings.Replace(line(1, "disk full"), `"info"`, `"error"`, 1))
	page := httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(servePage(t, dir))))
	for status, wantNote := range map[int]bool{
		http.StatusMethodNotAllowed: false, // a page of an older release
		http.StatusBadGateway:       false, // the retry succeeds
		http.StatusForbidden:        true,
	} {
		var refused atomic.Bool
		proxy := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
			if path.Base(r.URL.Path) != "marks" || refused.Swap(true) {
				page.ServeHTTP(w, r)
				return
			}
			w.Header().Set(remote.VersionHeader, "1")
			w.WriteHeader(status)
		})
		got := ask(t, "errors", proxy)
		got.expect(t, 0)
		if !refused.Load() || !strings.Contains(got.stdout, "disk full") || strings.Contains(got.stderr, "may not be marked") != wantNote {
			t.Errorf("status %d: got\n%s\n%s\nwant the group, and a note: %v", status, got.stdout, got.stderr, wantNote)
		}
	}
}

// A retry for each new group would hold up the lines of the pages that answer.
func TestFollowerDoesNotRetryTheCallForMarks(t *testing.T) {
	t.Parallel()
	errorLine := func(seq int, msg string) string { return strings.Replace(line(seq, msg), `"info"`, `"error"`, 1) }
	dir := writeLog(t, errorLine(1, "first"))
	page := httputil.NewSingleHostReverseProxy(testutil.Value(url.Parse(servePage(t, dir))))
	var calls atomic.Int64
	proxy := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) == "marks" && calls.Add(1) > 1 {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		page.ServeHTTP(w, r)
	})
	follower := start(t, "errors", "-f", proxy)
	awaitOutput(t, follower, "first")
	testutil.AppendFile(t, dir+"/app.jsonl", errorLine(2, "disk full"))
	awaitOutput(t, follower, "disk full")
	if got := calls.Load(); got > 2 {
		t.Errorf("got %d calls for marks, want one for the list and at most one for the new group", got)
	}
}
