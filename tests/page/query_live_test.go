package page

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// queryClock puts the repeats of a query under the test's control. It counts the queries, and makes each seem to take a minute.
// Timers of over a minute, which only their pauses are, stay in window.pauses until endPause is called.
const queryClock = `(() => {
	const real = {fetch, setTimeout, clearTimeout}
	window.queries = 0
	window.pauses = new Set()
	performance.now = () => queries * 60000
	window.fetch = (url, options) => {
		if (url.startsWith("query?")) queries++
		return real.fetch.call(window, url, options)
	}
	window.setTimeout = (callback, delay, ...args) => {
		if (delay <= 60000) return real.setTimeout.call(window, callback, delay, ...args)
		const pause = {delay, end: () => callback(...args)}
		pauses.add(pause)
		return pause
	}
	window.clearTimeout = timer => pauses.delete(timer) || real.clearTimeout.call(window, timer)
	window.endPause = () => {
		const [pause] = pauses
		pause?.end()
		return pauses.delete(pause)
	}
	return true
})()`

func TestLiveQueryRepeats(t *testing.T) {
	b := open(t)
	m, _ := start(t, t.TempDir(), "127.0.0.1:0")
	p := testutil.Value(m.Publisher("trainer"))
	logEpoch := func() {
		for trial := range 40 {
			slog.New(p.SlogHandler()).Info("epoch done", "trial", trial)
		}
		testutil.Must(t, p.Flush(t.Context()))
	}
	awaitCount := func(n int) {
		t.Helper()
		b.until(fmt.Sprintf(`document.querySelector("#result td:nth-child(2)")?.textContent === "%d"`, n))
	}
	logEpoch()
	b.do(chromedp.Navigate(m.PageURL()))
	b.awaitLoaded()
	b.until(queryClock)
	b.until(`location.hash = "func=count&by=trial&filter=trial>=0"`)
	awaitCount(1)
	b.until(`/^as of .*\d\d:\d\d:\d\d$/.test(document.querySelector("#query-time").textContent)`)

	// Chart asks at once, and restarts the pause.
	logEpoch()
	b.click("#query button")
	awaitCount(2)
	b.until(`queries === 2 && pauses.size === 1 && [...pauses][0].delay === 20 * 60000`)

	// A repeat keeps the scroll position, and what is being typed.
	b.until(`document.querySelector("#result .scroll").scrollTop = 200`)
	b.do(chromedp.SendKeys(chromedp.CSS("#query [name=every]"), "5"))
	logEpoch()
	b.until(`endPause()`)
	awaitCount(3)
	b.until(`document.querySelector("#result .scroll").scrollTop === 200 && document.activeElement.value === "5"`)

	// A selection holds back an answer that is already on its way.
	logEpoch()
	b.until(`endPause() && !getSelection().selectAllChildren(document.querySelector("#result td:nth-child(2)"))`)
	b.awaitText("#query-time", "held while text is selected")
	b.until(`String(getSelection()).trim() === "3" && !getSelection().removeAllRanges()`)
	awaitCount(4)

	// A hidden tab asks only when it is visible again.
	logEpoch()
	b.until(`Object.defineProperty(document, "hidden", {value: true, configurable: true}) && endPause()`)
	b.until(`queries === 4 && delete document.hidden`)
	awaitCount(5)

	// A curve keeps its focus and its chosen point.
	b.click("#as-curve")
	b.awaitQuery()
	b.do(chromedp.Focus(chromedp.CSS("#result .lines")))
	b.until(`document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "End"}))`)
	logEpoch()
	b.until(`endPause()`)
	b.awaitText("#result .lines:focus + .readout", "trial 39 · count: 6")

	// The history is not repeated.
	b.until(`location.hash = "func=count&by=trial&filter=trial>=0&mode=history"`)
	awaitCount(6)
	b.until(`pauses.size === 0`)

	// A misspelt field has its note until the field appears.
	b.until(`location.hash = "func=count&by=trail"`)
	b.awaitText("#query-note", `"trial"`)
	slog.New(p.SlogHandler()).Info("walked", "trail", "north")
	testutil.Must(t, p.Flush(t.Context()))
	b.until(`endPause()`)
	b.awaitText("#result", "north")
	b.until(`!document.querySelector("#query-note").textContent`)

	// The last answer outlives the program.
	testutil.Must(t, m.Close(t.Context()))
	b.until(`endPause()`)
	b.awaitText("#query-note.problem", "No answer")
	b.awaitText("#result", "north")
}
