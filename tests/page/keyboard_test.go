package page

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A browser is what the keyboard test needs of Chromium and Firefox.
type browser interface {
	press(keys string) // named as in package kb
	evaluate(expression string) string
	until(expression string)
}

func (b tab) press(keys string) { b.do(chromedp.KeyEvent(keys)) }

func (b tab) evaluate(expression string) string {
	b.t.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("String("+expression+")"))
	testutil.Must(b.t, err)
	return text
}

// hasText returns an expression for whether an element contains a text.
func hasText(selector, text string) string {
	return fmt.Sprintf(`document.querySelector(%q)?.textContent.includes(%q)`, selector, text)
}

func TestKeyboardNavigationAndPermalink(t *testing.T) {
	checkKeyboardNavigation(t, func(url string) browser {
		b := open(t)
		b.do(chromedp.EmulateViewport(360, 700), chromedp.Navigate(url))
		return b
	})
}

// checkKeyboardNavigation checks that keys alone open a record's context, and that its address opens it in another browser.
func checkKeyboardNavigation(t *testing.T, visit func(url string) browser) {
	m, log := start(t, t.TempDir(), "127.0.0.1:0")
	for _, msg := range []string{"row one", "between", "row two"} {
		log.Info(msg)
	}
	b := visit(m.PageURL() + "#text=ROW&filter=worker=w1")
	b.until(hasText("#live", "row two"))
	b.until(hasText("#workers", "w1"))
	b.until(`document.documentElement.scrollWidth <= innerWidth`)
	b.until(hasText("#chips", "text ROW")) // a link of an earlier version

	opened := b.evaluate(`(line => {
		getSelection().selectAllChildren(line)
		line.click()
		getSelection().removeAllRanges()
		return location.hash.includes("seq=")
	})(document.querySelector("#live .line"))`)
	if opened != "false" {
		t.Fatal("a click that selected a record's text opened its context")
	}

	b.evaluate(`document.querySelector("#filter").select()`) // as the key / does, which Chromium's driver would also type
	b.press(kb.Escape + "k" + kb.ArrowUp + kb.Enter)
	b.until(hasText("#around .here", "row one"))
	link := b.evaluate("location.href")
	log.Info("row three")

	other := visit(link)
	other.until(hasText("#around .here", "row one"))
	other.until(hasText("#around", "between"))
	other.until(hasText("#live", "row three"))
	const live = `document.querySelector("#live").textContent`
	if strings.Contains(other.evaluate(live), "between") || strings.Contains(b.evaluate(live), "row three") {
		t.Error("the link has lost its filter, or the first page has not paused")
	}
	b.press(kb.Escape + "f")
	b.until(hasText("#live", "row three"))
}
