package page

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A file cannot name the part that it lacks, as the page does.
func TestDownloadsFailWithoutPart(t *testing.T) {
	t.Parallel()
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
	}))
	t.Cleanup(down.Close)
	up := newPage(t)
	dirs := []string{up.URL + "/?token=" + testToken, down.URL}
	availability := overview.ProbePages(t.Context(), dirs)
	if parts := availability.Parts(); parts.Err == nil {
		unchanged, cancel := parts.UntilChange(t.Context())
		defer cancel()
		<-unchanged.Done()
	}
	p := Start(overview.Config{Dirs: dirs, Report: availability.NewReportFunc(t.Context()), Availability: availability})
	merged := httptest.NewServer(p.Handler(testToken))
	t.Cleanup(func() { p.Close(); merged.Close() })

	check := func(url string, status int, text string) {
		t.Helper()
		response := get(t, url, nil)
		body, err := io.ReadAll(response.Body)
		testutil.Must(t, err)
		if response.StatusCode != status || !strings.Contains(string(body), text) {
			t.Errorf("%s: got %s and %q, want %d and %q", url, response.Status, body, status, text)
		}
	}
	for _, route := range []string{"/query?by=worker&format=csv", "/download?format=csv", "/download?format=json"} {
		check(up.URL+route, http.StatusOK, "w1")
		check(merged.URL+route, http.StatusBadGateway, down.URL)
	}
	check(merged.URL+"/query?by=worker", http.StatusOK, "shown without "+down.URL)
}
