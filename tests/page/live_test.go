package page

import (
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLivePageNotesFieldUntilItAppears(t *testing.T) {
	b := open(t)
	m, log := start(t, t.TempDir(), "127.0.0.1:0")
	b.do(chromedp.Navigate(m.PageURL()))
	b.search("levl=error")
	b.awaitText("#hints", `no record has the field "levl"; did you mean "level"?`)
	log.Info("has the field, but does not match", "levl", "low")
	b.until(`document.querySelector("#hints").textContent === ""`)
}

// startHidden makes a tab start in the background, which the driver's tabs never do, and counts its open streams.
const startHidden = `
Object.defineProperty(document, "hidden", {value: true, writable: true})
window.setHidden = hidden => {
  document.hidden = hidden
  return document.dispatchEvent(new Event("visibilitychange"))
}
window.streams = []
window.openStreams = () => streams.filter(stream => stream.readyState !== EventSource.CLOSED).length
window.EventSource = class extends EventSource {
  constructor(url) {
    super(url)
    streams.push(this)
  }
}`

func TestBackgroundTabHoldsNoConnection(t *testing.T) {
	b := open(t)
	m, log := start(t, t.TempDir(), "127.0.0.1:0")
	_, err := chromedp.Call(b.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: startHidden})
	testutil.Must(t, err)
	b.do(chromedp.Navigate(m.PageURL() + "#mode=live"))
	b.until(`document.readyState === "complete" && streams.length === 0`)
	for _, msg := range []string{"before the first look", "between two looks"} {
		log.Info(msg)
		b.until(`setHidden(false)`)
		b.awaitText("#lines", msg)
		b.awaitText("#verdict.good", "Every record is arriving")
		b.until(`openStreams() === 2`)
		b.until(`setHidden(true) && openStreams() === 0`)
	}
}
