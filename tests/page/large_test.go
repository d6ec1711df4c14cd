package page

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// trialLog writes 3,000 records, a second apart: 25 for each of 120 trials. The trials 7 and 90 have an error.
func trialLog(t *testing.T) string {
	var log []byte
	for i := range 3000 {
		level := "info"
		trial := i % 120
		if i == 1207 || i == 2490 {
			level = "error"
		}
		log = fmt.Appendf(log, `{"time":%q,"level":%q,"logger":"search","msg":"epoch done","trial":%d,"loss":%d,"app":"search","worker":"w1","run":"AAAAAAAAAA","seq":%d}`+"\n",
			time.Unix(1583798400+int64(i), 0).UTC().Format("2006-01-02T15:04:05.000000000Z"), level, trial, (trial+60)%120+1, i+1)
	}
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), log, 0o600))
	return dir
}

// startedResponse is a response whose header has been sent.
type startedResponse struct{ http.ResponseWriter }

func (startedResponse) WriteHeader(int) {}

// While the scans of the whole log are held up, the lines show and scroll, and the panels show their progress.
func TestRecordsRenderWhileScansArePending(t *testing.T) {
	server, err := url.Parse(serve(t, trialLog(t)))
	testutil.Must(t, err)
	release := make(chan struct{})
	page := &httputil.ReverseProxy{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0), Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(server) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if slices.Contains([]string{"/search", "/counts", "/runs", "/summary", "/query"}, r.URL.Path) {
			w.Header().Set("Content-Type", "text/event-stream")
			fmt.Fprint(w, "data: {\"percent\":37}\n\n")
			w.(http.Flusher).Flush()
			select {
			case <-release:
			case <-r.Context().Done():
			}
			w = startedResponse{w}
		}
		page.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close) // after the browser
	b := open(t)
	b.do(chromedp.Navigate(proxy.URL + "/#func=count"))
	const seconds = `[...document.querySelectorAll("#live .line time")].map(e => Date.parse(e.title) / 1000 % 3600)`
	const consecutive = seconds + `.every((s, i, all) => s === all[0] + i)`
	b.until(seconds + `.at(-1) === 2999`)
	for _, id := range []string{"#live-note", "#groups-note", "#workers-note", "#fields-note", "#query-note"} {
		b.awaitText(id, "37 %")
	}

	// To the start and back, through more lines than the page keeps.
	for first := 2600; first >= 0; first -= 200 {
		b.until(`!(document.querySelector("#live").scrollTop = 0) && ` + seconds + fmt.Sprint(`[0] <= `, first))
	}
	b.until(seconds + `.length === 2000 && ` + consecutive + ` && document.querySelector("#earlier").hidden`)
	for last := 2199; last <= 2999; last += 200 {
		b.until(`(document.querySelector("#live").scrollTop = 1e6) && ` + seconds + fmt.Sprint(`.at(-1) >= `, last))
	}
	b.until(seconds + `.length === 2000 && ` + consecutive + ` && document.querySelector("#later").hidden`)

	close(release)
	b.awaitText("#live-note", "3,000 records")
	b.awaitText("#groups", "epoch done")
	b.awaitLoaded()
	b.until(`!document.body.textContent.includes("37 %")`)
}

func TestQuerySortsByClick(t *testing.T) {
	b := open(t)
	b.do(chromedp.Navigate(serve(t, trialLog(t)) + "#func=min(loss)&by=trial"))
	first := func(trial, order, note string) {
		t.Helper()
		b.awaitText("#query-note", note)
		b.until(fmt.Sprintf(`document.querySelector("#result td").textContent === %q && document.querySelector("#result [aria-sort]").ariaSort === %q`, trial, order))
	}
	first("59", "descending", "the largest 50 of 120")
	b.click("#result th:nth-child(2) button")
	first("60", "ascending", "the smallest 50 of 120")
	b.pictures(*screenshotDir, "sorted")
	b.click("#result th button")
	first("0", "ascending", "the first 50")
	b.click("#result th button")
	first("119", "descending", "the last 50")
	b.do(chromedp.SetValue(chromedp.CSS("#query [name=by]"), "level"))
	b.click("#query button") // the sorted column is gone
	b.awaitText("#result", "error")
}

func TestClickShowsRelatedRecords(t *testing.T) {
	b := open(t)
	address := serve(t, trialLog(t))
	for _, view := range []string{"#level=error", "#level=error&column=trial"} {
		b.do(chromedp.Navigate("about:blank"), chromedp.Navigate(address+view))
		b.awaitText("#live-note", "2 records")
		b.awaitLoaded()
		const button = `document.querySelector('#live [aria-label="Related by trial"]')`
		at := b.locate(`(box => [box.x + box.width / 2, box.y + box.height / 2])(` + button + `.getBoundingClientRect())`)
		b.do(chromedp.MouseEvent("mouseMoved", at[0], at[1]))
		b.until(`getComputedStyle(` + button + `).visibility === "visible"`)
		b.do(chromedp.MouseClickXY(at[0], at[1]))
		b.awaitText("#live-note", "50 records")
		b.until(`(all => all.length === 50 && all.every(e => e.querySelector('[title^="trial=7\\a"], [title^="trial=90\\a"]')))([...document.querySelectorAll("#live .line")])`)
		b.pictures(*screenshotDir, "related")
		b.click("#chips button")
		b.awaitText("#live-note", "2 records")
	}
}
