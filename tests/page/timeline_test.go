package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// manyRuns writes a log of 500 workers with 40 runs each. Every 1,000th run is killed, and every 100th logs an error with a stack.
func manyRuns(t *testing.T) string {
	var lines []string
	add := func(at time.Time, what, worker, run string, seq int) {
		name, _ := json.Marshal(worker)
		lines = append(lines, fmt.Sprintf(`{"time":%q,"level":%s,"app":"pool","worker":%s,"run":%q,"seq":%d}`+"\n", at.Format(jsonline.TimeLayout), what, name, run, seq))
	}
	random := rand.New(rand.NewPCG(1, 2))
	causes := []string{"[Errno 111] Connection refused", "[Errno 111] Connection refused", "[Errno 28] No space left on device", hostile + "\u202e"}
	for w := range 500 {
		worker := fmt.Sprint("w", w+1)
		at := time.Date(2026, 3, 10, 23, 30, random.IntN(60), 0, time.UTC)
		if w == 24 {
			worker = hostile + "\u202e" + strings.Repeat("W", 100)
		}
		for i := range 40 {
			task := w*40 + i
			run := fmt.Sprintf("RUN%07d", task)
			took := time.Duration(20+random.IntN(120)) * time.Second
			add(at, fmt.Sprintf(`"info","logger":"pool","msg":"task begins","task":%d,"input":{"kind":%q}`, task, []string{"csv", "parquet", "json"}[task%3]), worker, run, 1)
			seq := 2
			if task%100 == 7 {
				cause := "OSError: " + causes[task/100%len(causes)]
				stack, _ := json.Marshal("Traceback (most recent call last):\n  File \"/srv/job.py\", line 9, in save\n    f.write(rows)\n" + cause)
				text, _ := json.Marshal(cause)
				add(at.Add(took/2), fmt.Sprintf(`"error","logger":"pool.save","msg":"step failed","task":%d,"error":%s,"stack":%s`, task, text, stack), worker, run, seq)
				seq++
			}
			at = at.Add(took)
			if task%1000 == 980 {
				add(at, fmt.Sprintf(`"fatal","logger":"logbraid","msg":"worker killed","dead_run":%q,"signal":"SIGKILL"`, run), worker, fmt.Sprintf("END%07d", task), 1)
			} else {
				add(at, fmt.Sprintf(`"info","logger":"pool","msg":"task done","task":%d,"took":%v`, task, took.Seconds()+random.Float64()), worker, run, seq)
			}
			at = at.Add(2 * time.Second)
		}
	}
	slices.Sort(lines)
	dir := cmp.Or(*screenshotDir, t.TempDir())
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), strings.Join(lines, ""))
	return dir
}

func TestTimelineWithManyRuns(t *testing.T) {
	b := open(t)
	b.do(chromedp.Navigate(serve(t, manyRuns(t))))
	b.awaitText("#runs-note", "20,000 runs, 20 failed")
	b.awaitLoaded()
	b.until(`document.querySelectorAll(".lane").length === 500 && document.querySelectorAll(".lane .cross").length === 20`)
	b.awaitText("#groups", "No space left on device")
	b.checkNoInjection()
	b.pictures(*screenshotDir, "many")

	// The lanes with a death come first, and a click on one shows that run with its end.
	at := b.locate(`(box => [box.x + box.width / 2, box.y + box.height / 2])(document.querySelector(".lane:nth-child(2) .cross").getBoundingClientRect())`)
	b.drag(at[0], at[1], at[0], at[1])
	b.until(`/^.*task begins.*worker killed.*$/.test(document.querySelector("#lines").textContent) && document.querySelectorAll("#live .line").length === 2`)
	b.until(`document.querySelectorAll(".lane").length === 500 && document.querySelector(".lane:nth-child(2) .chosen")`)
	b.click("#chips button")

	// A group's records have their stacks folded, and the timeline follows.
	b.until(`document.querySelectorAll(".group").length === 2`)
	b.click(".group:has(.message)")
	b.awaitText("#live-note", "200 records")
	b.awaitText("#runs-note", "200 runs")
	const unfolded = `[...document.querySelectorAll("#live .stack")].filter(e => e.offsetHeight).length`
	b.until(unfolded + ` === 0`)
	b.click("#live .line:last-child .fold")
	b.until(unfolded + ` === 1 && !document.querySelector("#around").open`)
	b.click("#tall")
	b.checkNoInjection()
	b.pictures(*screenshotDir, "group")
	b.do(chromedp.EmulateViewport(360, 700))
	b.checkNoInjection()
}
