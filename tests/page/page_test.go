// Package page tests the status page in a real browser, beside a real master and its workers. It is a module of its own, so
// that nobody else needs the browser's driver.
//
//	go test .                      needs Chromium (Debian: chromium)
//	TEST_FULL=1 go test .          as root, also tests the keys in Firefox (Debian: firefox-esr)
//	go test . -write ../../docs    also writes the pictures of the page that the docs show
package page

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// hostile is what a record could say to become part of the page.
const hostile = `<img src=x onerror="document.title='hacked'"><script>document.title='hacked'</script>`

// A tab is one of a browser that ends with the test.
type tab struct {
	t   *testing.T
	ctx context.Context
}

func open(t *testing.T) tab {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("needs Chromium (Debian: chromium)")
	}
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox)...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	b := tab{t, ctx}
	b.do(chromedp.EmulateViewport(1366, 800))
	return b
}

func (b tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	testutil.Must(b.t, chromedp.Do(b.ctx, actions...))
}

// until waits for an expression to be true in the page. (The page's own rules forbid what chromedp.Poll does.)
func (b tab) until(expression string) {
	b.t.Helper()
	for end := time.Now().Add(time.Minute); ; {
		is, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("Boolean("+expression+")"))
		if err != nil {
			b.t.Fatalf("%s: %v", expression, err)
		}
		if is {
			return
		}
		if time.Now().After(end) {
			text, _ := chromedp.Run(b.ctx, chromedp.Text(chromedp.CSS("body")))
			b.t.Fatalf("waited in vain for %s\n%s", expression, text)
		}
		<-time.After(50 * time.Millisecond)
	}
}

func (b tab) text(selector string) string {
	b.t.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.TextContent(chromedp.CSS(selector)))
	testutil.Must(b.t, err)
	return text
}

func TestStatusPageOfRunningMaster(t *testing.T) {
	b := open(t)
	ctx := t.Context()
	dir := filepath.Join(t.TempDir(), "logs")
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "shop", HTTP: "127.0.0.1:0", Handlers: []string{"json://" + dir + "/app.jsonl"}})
	testutil.Must(t, err)
	defer m.Close(context.WithoutCancel(ctx))
	worker := func(name string) (*publisher.Publisher, *slog.Logger) {
		p, err := m.Publisher(name)
		testutil.Must(t, err)
		return p, slog.New(p.SlogHandler())
	}
	_, w1 := worker("w1")
	_, w2 := worker("w2")
	w1.Info("order placed", "logger", "orders", "symbol", "BTC-USD")
	w2.Error(hostile, "logger", "orders", "key", hostile, "error", hostile)
	for i := range 3 {
		w1.Warn(fmt.Sprintf("price is %d s old", i), "logger", "prices")
	}

	b.do(chromedp.Navigate(m.PageURL()))
	b.until(`document.querySelector("#verdict").textContent === "Every record is arriving"`)
	b.until(`document.querySelectorAll("#live .line").length >= 5`)
	b.until(`[...document.querySelectorAll(".group p")].some(p => p.textContent.includes("price is # s old"))`)
	b.until(`[...document.querySelectorAll("#workers td")].some(td => td.textContent.includes("w2"))`)
	if live := b.text("#live"); !strings.Contains(live, hostile) {
		t.Errorf("the hostile record does not stand there as text:\n%s", live)
	}

	// Filters: only what passes, and the address says which.
	b.search("level>=warn worker=w1")
	b.until(`decodeURIComponent(location.hash) === "#filter=level>=warn+worker=w1"`)
	b.until(`document.querySelectorAll("#live .line").length === 3`)
	b.until(`document.querySelectorAll(".group, #workers tr, .lane").length === 3`) // one of each
	w2.Error("not shown", "logger", "orders")
	w1.Error("the newest", "logger", "orders")
	b.awaitText("#groups", "the newest")
	b.until(`document.querySelector("#live").textContent.includes("the newest")`)
	if live := b.text("#live"); strings.Contains(live, "not shown") || strings.Contains(live, "order placed") {
		t.Errorf("the filter lets pass:\n%s", live)
	}

	// What stands around a record is a click away; so are the records of a group.
	b.click("#live .line:last-child time")
	b.until(`document.querySelector("#around .here")?.textContent.includes("the newest")`)
	b.until(`document.querySelector("#around").textContent.includes("order placed")`)
	b.closeContext()
	b.click(".group.warn")
	b.awaitText("#live-note", "3 records")
	b.until(`!document.querySelector("body img, body script")`)
	if title := b.text("title"); title != "logbraid" {
		t.Errorf("a record has changed the page: %s", title)
	}
}

// start starts a master with a page, and returns the logger of a worker.
func start(t *testing.T, dir, address string) (*embedded.Master, *slog.Logger) {
	t.Helper()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, HTTP: address, Handlers: []string{"json://" + dir + "/app.jsonl", "file://" + dir + "/by/{worker}.log"}})
	testutil.Must(t, err)
	t.Cleanup(func() { m.Close(context.Background()) })
	p, err := m.Publisher("w1")
	testutil.Must(t, err)
	return m, slog.New(p.SlogHandler())
}

func (b tab) awaitText(selector, text string) {
	b.t.Helper()
	b.until(hasText(selector, text))
}

// click clicks by script: the rows of a live page are replaced each second.
// It waits while the element is disabled, since that would ignore the click.
func (b tab) click(selector string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`(e => e && !e.disabled && !e.click())(document.querySelector(%q))`, selector))
}

// closeContext closes the dialog, and waits for the step back in the browser's history.
func (b tab) closeContext() {
	b.t.Helper()
	b.click("#close")
	b.until(`!location.hash.includes("seq=")`)
}

// search types into the search box. The driver sends the slash as text even though the page has taken its key.
func (b tab) search(text string) {
	b.t.Helper()
	b.do(chromedp.Focus(chromedp.CSS("#live")), chromedp.KeyEvent("/"+kb.Backspace+text+kb.Enter))
}

// awaitLoaded waits until all parts of the page have their answers.
func (b tab) awaitLoaded() {
	b.t.Helper()
	b.until(`document.querySelector("#fields details") && !document.querySelector("[aria-busy=true]")`)
}

// checkNoInjection checks that no record has become part of the page, or made it wider than the window.
func (b tab) checkNoInjection() {
	b.t.Helper()
	b.until(`!document.querySelector("body img, body script") && document.title === "logbraid" && document.documentElement.scrollWidth <= innerWidth`)
}

// locate evaluates an expression that gives coordinates for the mouse. It first fixes the header's height: the verdict and its
// counts arrive each second, and a line more or less would move the target. It also waits for a frame, before which a new lane
// cannot be hit.
func (b tab) locate(expression string) []float64 {
	b.t.Helper()
	b.until(`(header => {
		Object.assign(header.style, {height: header.offsetHeight + "px", overflow: "hidden"})
		window.painted = false
		return requestAnimationFrame(() => requestAnimationFrame(() => { window.painted = true }))
	})(document.querySelector("header"))`)
	b.until(`window.painted`)
	all, err := chromedp.Run(b.ctx, chromedp.Evaluate[[]float64](expression))
	testutil.Must(b.t, err)
	return all
}

// drag moves the mouse from one point to another with its button down.
func (b tab) drag(x0, y0, x1, y1 float64) {
	b.t.Helper()
	b.do(chromedp.MouseEvent("mousePressed", x0, y0, chromedp.ButtonLeft), chromedp.MouseEvent("mouseMoved", x1, y1, chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseReleased", x1, y1, chromedp.ButtonLeft))
}

// A log in which nothing went wrong, behind a proxy. The page says when the master is gone, and goes on with the next one.
func TestReconnectsBehindProxy(t *testing.T) {
	dir := t.TempDir()
	m, log := start(t, dir, "127.0.0.1:0")
	var master atomic.Pointer[embedded.Master]
	master.Store(m)
	proxy := httptest.NewServer(http.StripPrefix("/some/where", &httputil.ReverseProxy{
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			to, _ := url.Parse(master.Load().PageURL())
			r.SetURL(to)
		},
	}))
	t.Cleanup(proxy.Close) // after the browser
	b := open(t)
	log.Info("first\njob\u202e", "id", int64(9007199254740993))
	b.do(chromedp.Navigate(proxy.URL + "/some/where/"))
	b.awaitText("#workers", "w1")
	b.awaitText("#groups-note", "no warnings or errors")
	b.awaitText("#files", "by/w1.log")
	b.awaitText("#free", "oldest record")
	b.awaitText("#live", `first\njob\u202e id=9007199254740993`)

	testutil.Must(t, m.Close(t.Context()))
	b.awaitText("#verdict.bad", "No answer since")
	m, log = start(t, dir, "127.0.0.1:0")
	master.Store(m)
	log.Info("second job")
	b.awaitText("#verdict.good", "Every record is arriving")
	b.awaitText("#live", "second job")
	if live := b.text("#live"); strings.Count(live, "id=9007") != 1 {
		t.Errorf("a record does not stand there once:\n%s", live)
	}
}

func TestNoRecordsIsShownOnlyAfterAnAnswer(t *testing.T) {
	b := open(t)
	dir := filepath.Join(t.TempDir(), "logs")
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, HTTP: "127.0.0.1:0"})
	testutil.Must(t, err)
	defer m.Close(context.WithoutCancel(t.Context()))
	const isShown = `getComputedStyle(document.querySelector("#lines"), "::before").content.includes("No records")`
	b.do(chromedp.Navigate(m.PageURL() + "#level=fatal"))
	b.until(isShown)
	// Resume reconnects, and no answer can arrive within the same script.
	const pauseAndResume = `document.querySelector("#pause").click(), document.querySelector("#pause").click()`
	b.until(`window.whileLoading ??= (` + pauseAndResume + `, ` + isShown + ` ? "shown" : "hidden")`)
	b.until(`window.whileLoading === "hidden" && ` + isShown)
}
