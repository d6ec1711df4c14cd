package page

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// nightlyJobsLog writes three jobs that each run trial 7, around the end of summer time in Europe. The second crashes in it.
func nightlyJobsLog(t *testing.T) string {
	var log []byte
	for night := range 3 {
		job := strings.Repeat(string(rune('A'+night)), 10)
		second := 0
		seqs := map[string]int{}
		own := fmt.Sprintf(`"app":"logbraid","worker":"collector","run":%q`, job)
		worker := fmt.Sprintf(`"app":"search","worker":"w1","run":"%s-%[1]s"`, job)
		add := func(who, level, logger, rest string) {
			second++
			seqs[who]++
			log = fmt.Appendf(log, `{"time":"2025-10-%dT23:30:%02d.000000000Z","level":%q,"logger":%q,"msg":%s,%s,"seq":%d}`+"\n",
				24+night, second, level, logger, rest, who, seqs[who])
		}
		add(own, "info", "logbraid", `"logbraid collector started","fsync":"1s","command":"make","logbraid_label":"make search","of_app":"search"`)
		add(worker, "info", "search", `"started","trial":7,"rate":1.5154345025542868e-05`)
		if night == 1 {
			add(worker, "fatal", "logbraid", `"worker killed","signal":"SIGSEGV","model":"gradient-boosting","trial":7,"contexts":[{"model":"gradient-boosting","trial":7}]`)
		} else {
			add(worker, "info", "search", `"finished","trial":7`)
		}
		add(own, "info", "logbraid", fmt.Sprintf(`"logbraid job ended","duration_ms":3000,"exit_status":%d`, night%2))
	}
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), log, 0o600))
	return dir
}

func TestFailureLinksToItsCause(t *testing.T) {
	b := open(t)
	b.do(chromedp.Navigate(serve(t, nightlyJobsLog(t))))
	b.awaitText("#fields", "trial")
	b.awaitText("#workers", "w1")
	b.awaitText("#live", "rate=1.5154…e-05")
	b.awaitText("#endings a", "make search")
	b.awaitText(".ending", "trial=7")
	b.until(`(e => e.scrollWidth <= e.clientWidth)(document.querySelector(".ending"))`)
	b.until(`!document.querySelector("#workers .badge, [data-field=fsync]") && !document.querySelector("#live").textContent.includes("contexts")`)
	b.pictures(*screenshotDir, "nights")

	b.click("#endings a")
	b.awaitText("#live-note", "4 records")
	b.awaitText("#workers .badge", "killed")

	b.until(`location.hash = "level=error"`)
	b.awaitText("#live-note", "1 record")
	b.awaitLoaded()
	b.until(`!void document.querySelector('#live [aria-label="Related by trial"]').click()`)
	b.awaitText("#live-note", "2 records")
	b.click("#chips button:last-child")
	b.awaitText("#live-note", "6 records · the related records span several jobs")

	b.until(`location.hash = "app=logbraid"`)
	b.awaitText("#fields", "fsync")
	b.checkNoInjection()
}

func TestLocalTime(t *testing.T) {
	b := open(t)
	if _, err := chromedp.Call(b.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Europe/Berlin"}); err != nil {
		t.Fatal(err)
	}
	times := func(want string) {
		t.Helper()
		b.until(fmt.Sprintf(`[...document.querySelectorAll("#lines :is(.date, time)")].map(e => e.textContent).join(" ") === %q`, want))
	}
	b.do(chromedp.Navigate(serve(t, nightlyJobsLog(t)) + "#filter=msg%3Dfinished"))
	times("2025-10-24 23:30:03.000 2025-10-26 23:30:03.000")
	b.until(`(e => { e.selectedIndex = 1; return e.dispatchEvent(new Event("change")) })(document.querySelector("#zone"))`)
	times("2025-10-25 01:30:03.000 2025-10-27 00:30:03.000")
	b.awaitText("#span", "Europe/Berlin")
	b.awaitText("#chart", "10-26 00:00")
	b.awaitText("#workers", "00:30:03")
	b.until(`location.hash += "&since=2025-10-27"`)
	times("2025-10-27 00:30:03.000")

	// A click on the day of 25 hours selects all of it.
	b.until(`location.hash = "tz=Europe/Berlin&func=count&every=1d"`)
	b.awaitText("#endings", "01:30")
	b.awaitText("#result", "2025-10-27 00:00:00 count: 2")
	b.pictures(*screenshotDir, "local")
	b.awaitLoaded()
	at := b.locate(`(box => [box.x, box.y])(document.querySelectorAll("#result circle")[1].getBoundingClientRect())`)
	b.drag(at[0], at[1], at[0], at[1])
	b.awaitText("#chips", "2025-10-26 00:00:00 to 2025-10-27 00:00:00")
	b.checkNoInjection()
}
