package page

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const record1 = `{"time":"2026-11-21T10:00:00.123456789Z","level":"error","logger":"etl","msg":"<b>","app":"etl","worker":"w1","run":"RUN0000001","seq":1}`

const testToken = "0123456789abcdef"

// newPage serves the page of a log with one record.
func newPage(t *testing.T) *httptest.Server {
	dir := t.TempDir()
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), record1+"\n")
	p := Start(overview.Config{Dirs: []string{dir}, Report: func() (status.Report, bool) {
		return status.NewReport(collector.Stats{Connected: true, Dir: dir}), true
	}})
	s := httptest.NewServer(p.Handler(testToken))
	t.Cleanup(func() { p.Close(); s.Close() }) // in this order: Close ends the open responses
	return s
}

// get sends testToken as a bearer token. change may be nil.
func get(t *testing.T, url string, change func(*http.Request)) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	testutil.Must(t, err)
	r.Header.Set("Authorization", "Bearer "+testToken)
	if change != nil {
		change(r)
	}
	resp, err := http.DefaultClient.Do(r)
	testutil.Must(t, err)
	t.Cleanup(func() { resp.Body.Close() })
	return resp
}

func TestPageRequiresTokenAndSetsNoCookie(t *testing.T) {
	s := newPage(t)
	noHeader := func(r *http.Request) { r.Header.Del("Authorization") }
	for path, want := range map[string]int{
		"/?token=" + testToken:         http.StatusOK,
		"/download?token=" + testToken: http.StatusOK,
		"/page.js":                     http.StatusOK,
		"/page.css":                    http.StatusOK,
		"/":                            http.StatusForbidden,
		"/index.html":                  http.StatusForbidden,
		"/?token=":                     http.StatusForbidden,
		"/?token=guess":                http.StatusForbidden,
		"/download":                    http.StatusForbidden,
		"/download/a.js":               http.StatusForbidden,
		"/page.js/../download":         http.StatusForbidden,
	} {
		a := get(t, s.URL+path, noHeader)
		if a.StatusCode != want || len(a.Cookies()) != 0 {
			t.Errorf("%s: got %s and the cookies %v, want %d and none", path, a.Status, a.Cookies(), want)
		}
		if !strings.Contains(a.Header.Get("Content-Security-Policy"), "script-src 'self'") || a.Header.Get("Referrer-Policy") != "no-referrer" {
			t.Errorf("%s: got the headers %v, want a content security policy and no referrer", path, a.Header)
		}
	}
}

func TestLiveAndContextRoutes(t *testing.T) {
	s := newPage(t)
	line, err := bufio.NewReader(get(t, s.URL+"/live?level=error&worker=w*&text=%3CB", nil).Body).ReadString('\n')
	if err != nil || !strings.Contains(line, `"text":"etl[w1] \u003cb\u003e"`) || strings.Contains(line, "<b>") {
		t.Errorf("%v: %s", err, line)
	}
	around, err := bufio.NewReader(get(t, s.URL+"/around?run=RUN0000001&seq=1&time=2026-11-21T10:00:00Z", nil).Body).ReadString('\n')
	if err != nil || !strings.Contains(around, `"seq":"1"}]`) {
		t.Errorf("%v: %s", err, around)
	}
	if a := get(t, s.URL+"/live?level=loud", nil); a.StatusCode != http.StatusBadRequest {
		t.Error(a.Status)
	}
}

func TestNormalizeAddress(t *testing.T) {
	for text, want := range map[string]string{"": "", "9464": "127.0.0.1:9464", ":9464": "127.0.0.1:9464", "0.0.0.0:80": "0.0.0.0:80", "[::1]:http": "[::1]:http", "host": "", "1:2:3": ""} {
		if got, err := NormalizeAddress(text); got != want || (err == nil) != (want != "" || text == "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestHostWithoutPortIsToldToAddOne(t *testing.T) {
	for text, want := range map[string]bool{"localhost": true, "10.0.0.7": true, "99999": false, "http://localhost": false} {
		if _, err := NormalizeAddress(text); err == nil || strings.Contains(err.Error(), "as in "+text+":9464") != want {
			t.Errorf("%s: got %v; want an error, with the advice to add a port: %v", text, err, want)
		}
	}
}

func TestRoutesApplyTimeZoneParameter(t *testing.T) {
	address := serveHistory(t)
	for path, want := range map[string]string{
		"search?until=2020-11-22":                     `"total":700,`,
		"search?until=2020-11-22&tz=Asia/Tokyo":       `"total":180,`,
		"search?where=time<2020-11-22&tz=Asia/Tokyo":  `"total":180,`,
		"query?every=1d&tz=Asia/Calcutta":             `2020-11-22T00:00:00+05:30`,
		"download?format=csv&worker=w0&tz=Asia/Tokyo": "2020-11-21T21:00:00.000000000+09:00,",
		"download?worker=w0&tz=Asia/Tokyo":            "2020-11-21T12:00:00.000000000Z",
		"search?tz=Tokyo":                             `tz="Tokyo": must be`,
	} {
		body := get(t, address+path, nil).Body
		text, err := io.ReadAll(body)
		body.Close()
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v, %.300s; want %s", path, err, text, want)
		}
	}
}
