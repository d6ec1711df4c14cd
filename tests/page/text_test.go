package page

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkCopied selects from the start of one element to the start of another, and checks what the page puts on the clipboard.
// That is "" if it leaves the copying to the browser.
func (b tab) checkCopied(from, to, want string) {
	b.t.Helper()
	got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](fmt.Sprintf(`(clipboardData => {
		getSelection().setBaseAndExtent(document.querySelector(%q), 0, document.querySelector(%q), 0)
		document.dispatchEvent(new ClipboardEvent("copy", {clipboardData}))
		getSelection().removeAllRanges()
		return clipboardData.getData("text/plain")
	})(new DataTransfer())`, from, to)))
	if err != nil || got != want {
		b.t.Errorf("from %s to %s: copied %q, %v; want %q", from, to, got, err, want)
	}
}

// checkControlsHaveNames checks that a screen reader can name each control.
func (b tab) checkControlsHaveNames() {
	b.t.Helper()
	tree, err := chromedp.Call(b.ctx, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
	testutil.Must(b.t, err)
	roles := []string{"button", "link", "textbox", "combobox", "image", "log", "DisclosureTriangle"}
	for _, node := range tree.Nodes {
		if node.Ignored || !slices.Contains(roles, strings.Trim(string(node.Role.Value), `"`)) {
			continue
		}
		if node.Name == nil || string(node.Name.Value) == `""` {
			b.t.Errorf("an element with the role %s has no name", node.Role.Value)
		}
	}
}

func TestCopiedAndCutRecords(t *testing.T) {
	b := open(t)
	dir := t.TempDir()
	var log strings.Builder
	for i, content := range []string{
		`"level":"warn","logger":"tune","msg":"memory is low","trial":7,"loss":0.123456789012`,
		`"level":"error","logger":"tune","msg":"two\nlines","stack":"first frame\nsecond frame"`,
		`"level":"info","logger":"tune","msg":"options:` + strings.Repeat(" --with-a-long-name=value", 60) + `","trial":8`,
	} {
		fmt.Fprintf(&log, `{"time":"2020-03-10T03:00:00.%d00000000Z",%s,"app":"a","worker":"w2","run":"R","seq":%d}`+"\n", i, content, i+1)
	}
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), log.String())
	printed := strings.Split(commandOn(t, dir)("logs"), "\n")
	b.do(chromedp.Navigate(serve(t, dir) + "#column=trial"))
	b.awaitText("#lines", "options:")
	b.awaitLoaded()
	b.pictures(*screenshotDir, "cut")
	b.checkControlsHaveNames()

	b.checkCopied("#lines .warn", "#lines .info", strings.Join(printed[:2], "\n"))
	b.checkCopied("#lines .warn .text", "#lines .error", "")
	b.click("#lines .fold")
	b.checkCopied("#lines .warn", "#later", strings.Join(printed, "\n"))

	b.until(`(e => e.scrollHeight > e.clientHeight && getComputedStyle(e).webkitLineClamp === "4")(document.querySelector(".info .text"))`)
	b.click("#lines .info time")
	b.until(`(e => e && e.scrollHeight === e.clientHeight)(document.querySelector("#around .info .text"))`)
	b.checkCopied("#around .warn", "#around .error", printed[0])
}
