package page

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	ui "github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An open tab follows a part's outage and its return, without a reload.
func TestStatusPageThroughOutage(t *testing.T) {
	for _, mode := range []string{"live", "history"} {
		t.Run(mode, func(t *testing.T) {
			b := open(t)
			logError := func(dir, msg string) {
				const format = `{"time":%q,"level":"error","logger":"","msg":%q,"app":"etl","worker":"w","run":%[2]q,"seq":1}` + "\n"
				now := time.Now().UTC().Format("2006-01-02T15:04:05.000000000Z")
				testutil.AppendFile(t, filepath.Join(dir, "app.jsonl"), fmt.Sprintf(format, now, msg))
			}
			awaitErrors := func(n int) {
				b.until(fmt.Sprintf(`["#live .line", ".group"].every(s => document.querySelectorAll(s).length === %d)`, n))
			}
			healthy, failing := t.TempDir(), t.TempDir()
			logError(healthy, "refused")
			logError(failing, "timeout")
			logError(failing, "denied")
			listen := ui.ListenConfig{Address: fmt.Sprint("127.0.0.1:", freeport.Get(t)), Token: "0123456789abcdef"}
			part := testutil.Value(ui.ServeDirs(t.Context(), listen, []string{failing}))
			b.do(chromedp.Navigate(serve(t, serve(t, healthy), part.URL) + "#mode=" + mode))
			awaitErrors(3)

			logError(healthy, "overflow")
			part.Close()
			b.awaitText("#missed", "Shown without http://"+listen.Address)
			awaitErrors(2)
			b.pictures(*screenshotDir, "outage-"+mode)

			logError(healthy, "deadlock")
			part = testutil.Value(ui.ServeDirs(t.Context(), listen, []string{failing}))
			defer part.Close()
			awaitErrors(5)
			b.until(`!document.querySelector("#missed").textContent && !document.body.innerText.includes("cannot read")`)
		})
	}
}
