package page

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// spikesLog writes 1,200 steps of twelve nodes that take about 50 ms. n12 has a spike and stops early, n11 has a dip, and n10 is
// faster, with a spike that stays below the others.
func spikesLog(t *testing.T) string {
	var log strings.Builder
	for step := range 1200 {
		for node := 1; node <= 12; node++ {
			ms := 50 + step%2
			switch {
			case node == 12 && step > 400:
				continue
			case step == 333 && node >= 10:
				ms = []int{40, 2, 400}[node-10]
			case node == 10:
				ms = 5
			}
			fmt.Fprintf(&log, `{"time":%q,"level":"info","msg":"step","step":%d,"node":"n%d","ms":%d}`+"\n",
				time.Date(2025, 3, 10, 0, step, 0, 0, time.UTC).Format(time.RFC3339), step, node, ms)
		}
	}
	path := filepath.Join(t.TempDir(), "steps.log")
	testutil.AppendFile(t, path, log.String())
	return path
}

func TestQueryLines(t *testing.T) {
	browser := open(t)
	browser.openQuery(serve(t, spikesLog(t)) + "#func=count")

	t.Run("spikes are drawn", func(t *testing.T) {
		b := tab{t, browser.ctx}
		for _, link := range []string{"by=node&every=1m", "by=step,node&curve=1"} {
			b.changeQuery("func=max(ms)&" + link)
			b.awaitText("#query-note", "8 of 12 series")
			b.awaitText("#query-note", "of 8,801 points are drawn")
			b.until(`[...document.querySelectorAll("#result path")].every(
				path => path.getAttribute("d").match(/M/g).length === 1 && path.getAttribute("d").match(/[ML]/g).length <= 1000)`)
			got := pageValue[[]string](b, `[...document.querySelectorAll("#result .key")].map(key => key.textContent).filter(
				(_, i) => document.querySelector("#result path.s" + i).getBBox().height > 5)`)
			if want := []string{"n10", "n11", "n12"}; !slices.Equal(got, want) {
				t.Errorf("%s: got spikes in %q, want %q", link, got, want)
			}
		}
		b.pictures(*screenshotDir, "query-spikes")
	})

	t.Run("a click on the chosen point zooms", func(t *testing.T) {
		b := tab{t, browser.ctx}
		b.changeQuery("func=max(ms)&every=1h")
		b.awaitLoaded()
		at := b.locate(`(box => [box.x + 2, box.y + 2])(document.querySelectorAll("#result circle")[5].getBoundingClientRect())`)
		b.do(chromedp.MouseEvent("mouseMoved", at[0], at[1]))
		b.awaitText("#result .readout", "05:00:00 max(ms): 400")
		b.drag(at[0], at[1], at[0], at[1])
		b.awaitText("#chips", "05:00:00 to 06:00:00")
	})

	t.Run("axes fit", func(t *testing.T) {
		b := tab{t, browser.ctx}
		b.do(chromedp.EmulateViewport(360, 700))
		b.changeQuery("func=count&curve=1&filter=step<=4")
		for function, want := range map[string]string{
			"0.97+max(step)/10000":    "0.97 0.9701 0.9702 0.9703 0.9704",
			"max(step)-2":             "-2 -1 0 1 2",
			"max(step)/1000000":       "0 1E-6 2E-6 3E-6 4E-6",
			"max(step)*1000000":       "0 1M 2M 3M 4M",
			"max(step)+1000000000":    "1000000000 1000000001 1000000002 1000000003 1000000004",
			"count":                   "10 11 12 13 14",
			"count*0":                 "0 1",
			"count/count*1.79769e308": "1.6E308 1.65E308 1.7E308 1.75E308 1.79769313486232E308",
		} {
			b.chartQuery(function, "step", "")
			got := pageValue[string](b, `[...document.querySelectorAll("#result [text-anchor=end]")].map(e => e.textContent).join(" ")`)
			if got != want {
				t.Errorf("%s: got the axis %q, want %q", function, got, want)
			}
			b.until(`[...document.querySelectorAll("#result text")].every(e => e.getBoundingClientRect().left >= 0)`)
			b.checkNoInjection()
		}
	})

	t.Run("a text key gives the table", func(t *testing.T) {
		b := tab{t, browser.ctx}
		b.changeQuery("func=count&by=node&curve=1")
		b.awaitText("#result table", "n12")
		b.awaitText("#query-note", "a curve needs numbers")
	})
}
