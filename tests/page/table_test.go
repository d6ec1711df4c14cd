package page

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// searchLog writes two jobs that both count their trials from 0. Of every 20 trials one fails, one scores "NaN" and one 0.
func searchLog(t *testing.T, trialsPerJob int) string {
	var log strings.Builder
	random := rand.New(rand.NewPCG(5, 6))
	now := time.Date(2025, 3, 10, 22, 0, 0, 0, time.UTC)
	seqs := map[string]int{}
	add := func(who, level, logger, rest string) {
		now = now.Add(time.Second)
		seqs[who]++
		fmt.Fprintf(&log, `{"time":%q,"level":%q,"logger":%q,"msg":%s,%s,"seq":%d}`+"\n",
			now.Format("2006-01-02T15:04:05.000000000Z"), level, logger, rest, who, seqs[who])
	}
	for _, job := range []string{"AAAAAAAAAA", "BBBBBBBBBB"} {
		own := fmt.Sprintf(`"app":"logbraid","worker":"collector","run":%q`, job)
		worker := fmt.Sprintf(`"app":"tune","worker":"w1","run":"%s-%[1]s"`, job)
		add(own, "info", "logbraid", `"logbraid collector started","command":"tune","of_app":"tune"`)
		for trial := range trialsPerJob {
			exponent := -1 - 4*random.Float64()
			add(worker, "info", "train", fmt.Sprintf(`"begins","trial":%d,"lr":%g,"optimizer":%q,"version":%q`,
				trial, math.Pow(10, exponent), []string{"adam", "sgd", "=1+1"}[trial%3], []string{"3.10", "3.9.1"}[trial%2]))
			score := fmt.Sprint(0.9 - (exponent+3)*(exponent+3)/8 + random.Float64()/20)
			switch trial % 20 {
			case 7:
				add(worker, "error", "train", fmt.Sprintf(`%q,"trial":%d`, hostile, trial))
				continue
			case 8:
				score = `"NaN"`
			case 9:
				score = "0"
			}
			add(worker, "info", "train", fmt.Sprintf(`"done","trial":%d,"score":%s`, trial, score))
		}
		add(own, "info", "logbraid", `"logbraid job ended","duration_ms":1000,"exit_status":0`)
	}
	dir := t.TempDir()
	testutil.AppendFile(t, filepath.Join(dir, "app.jsonl"), log.String())
	return dir
}

// A tableCommand runs "logbraid table trial --csv" through a function of [commandOn].
type tableCommand func(args ...string) string

func (run tableCommand) output(args ...string) string {
	return run(append([]string{"table", "trial", "--csv"}, args...)...) + "\n"
}

// rows returns the rows without their header.
func (run tableCommand) rows(args ...string) [][]string {
	return testutil.Value(csv.NewReader(strings.NewReader(run.output(args...))).ReadAll())[1:]
}

// tableRows scrolls through the table, and returns the exact values of its rows. Of a long table it takes both ends and a
// sample, and leaves the other rows nil.
func (b tab) tableRows() [][]string {
	b.t.Helper()
	return pageValue[[][]string](b, `(grid => {
		const rows = [], before = grid.scrollTop, step = Math.max(800, grid.scrollHeight / 8)
		for (let top = 0; top < grid.scrollHeight + step; top += step) {
			grid.scrollTop = top
			grid.onscroll()
			for (const row of grid.querySelectorAll("tbody tr")) rows[row.ariaRowIndex - 2] = [...row.cells].map(cell => cell.title)
		}
		grid.scrollTop = before
		grid.onscroll()
		return rows
	})(document.querySelector(".grid"))`)
}

func (b tab) checkTable(want [][]string) {
	b.t.Helper()
	sameCell := func(shown, exact string) bool {
		x, err := strconv.ParseFloat(exact, 64)
		y, _ := strconv.ParseFloat(shown, 64)
		return shown == strings.TrimPrefix(exact, "'") || err == nil && shown != "" && x == y
	}
	got := b.tableRows()
	if len(got) != len(want) {
		b.t.Fatalf("the page has %d rows, the command %d", len(got), len(want))
	}
	for i := range got {
		if (got[i] != nil || len(got) < 200) && !slices.EqualFunc(got[i], want[i], sameCell) {
			b.t.Fatalf("row %d: the page shows\n%q\nthe command\n%q", i, got[i], want[i])
		}
	}
}

func (b tab) choose(name, column string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`(e => (e.value = %q) === e.value && e.dispatchEvent(new Event("change")))(document.forms["table-form"].elements.%s)`,
		column, name))
}

// awaitTrial waits until the table, the chip and the records are those of a row of the command.
func (b tab) awaitTrial(command tableCommand, row []string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`[...document.querySelector(".grid [aria-selected=true]")?.cells || []].slice(0, 2).map(e => e.title).join() === %q`,
		row[0]+","+row[1]))
	b.until(`(([grid, row]) => row.top > grid.top && row.bottom <= grid.bottom + 1)(
		[".grid", ".grid [aria-selected=true]"].map(selector => document.querySelector(selector).getBoundingClientRect()))`)
	b.awaitText("#chips", "all records of trial "+row[1])
	b.awaitRecords("#live", 2, command("logs", "--job", row[0], "--where", "trial="+row[1]))
}

const (
	countDots  = `[...document.querySelectorAll(".dots")].map(path => path.getAttribute("d").split("M").length - 1).join()`
	axisLabels = `[...document.querySelectorAll("#result [text-anchor=%s]")].map(e => e.textContent).join(" ")`
)

func (b tab) checkValue(expression, want string) {
	b.t.Helper()
	if got := b.evaluate(expression); got != want {
		b.t.Errorf("%s: got %q, want %q", expression, got, want)
	}
}

func TestTable(t *testing.T) {
	browser := open(t)
	dir := searchLog(t, 60)
	command := commandOn(t, dir)
	browser.openQuery(serve(t, dir) + "#func=count")
	for name, check := range map[string]func(tab, tableCommand){
		"sorting":  sortTable,
		"records":  showRowRecords,
		"scatter":  plotTable,
		"keyboard": useTableByKeyboard,
		"phone":    useTableOnPhone,
		"changes":  changeTable,
	} {
		t.Run(name, func(t *testing.T) {
			b := tab{t, browser.ctx}
			b.do(chromedp.EmulateViewport(1366, 800))
			b.changeQuery("func=count")
			check(b, command)
			b.checkNoInjection()
		})
	}
}

func sortTable(b tab, command tableCommand) {
	b.click("[data-field=trial] .tabulate")
	b.awaitText("#query-note", "120 rows")
	b.checkTable(command.rows())
	for _, column := range []string{"score", "optimizer", "version", "logbraid_errors", "logbraid_start"} {
		b.click(".grid [data-key=" + column + "]")
		b.checkTable(command.rows("--sort", column))
		b.click(".grid [data-key=" + column + "]")
		b.checkTable(command.rows("--sort", column, "--reverse"))
	}
	if got, want := b.download("#query-csv", "table.csv"), command.output("--sort", "logbraid_start", "--reverse"); got != want {
		b.t.Errorf("the file has\n%s\nthe command prints\n%s", got, want)
	}
	b.click("#table-close")
	b.until(`location.hash === "" && document.querySelector("#query-panel").hidden`)
}

func showRowRecords(b tab, command tableCommand) {
	b.changeQuery("table=trial&filter=optimizer%3Dsgd&sort=score")
	rows := command.rows("--where", "optimizer=sgd", "--sort", "score")
	b.checkTable(rows)
	b.click(".grid tbody tr:nth-child(3) td")
	b.awaitTrial(command, rows[2]) // also the record without the optimizer
	b.checkTable(rows)
	b.click("#chips button")
	b.awaitText("#live-note", "40 records")

	b.click(".grid tbody tr td")
	b.until(`!void (document.querySelector("#filter").value = "level=error") && !document.forms.filters.requestSubmit()`)
	b.awaitText("#query-note", "6 rows")
	b.awaitText("#live-note", "6 records")
}

func changeTable(b tab, command tableCommand) {
	// No failed trial has a score.
	b.changeQuery("table=trial&filter=level%3Derror&sort=score&reverse=1")
	b.checkTable(command.rows("--level", "error", "--sort", "score", "--reverse"))

	// Back returns to the chosen row.
	b.changeQuery("table=trial")
	b.do(chromedp.Focus(chromedp.CSS(".grid")))
	b.press(kb.End + kb.Enter)
	last := command.rows()[119]
	b.awaitTrial(command, last)
	b.click("#table-close")
	b.until(`!history.back()`)
	b.awaitTrial(command, last)

	// The old rows cannot be clicked while those of another key are read. No answer can arrive within the same script.
	b.awaitLoaded()
	b.checkValue(`(document.querySelector("[data-field=optimizer] .tabulate").click(), document.querySelectorAll(".grid td").length)`, "0")
	b.awaitText("#query-note", "6 rows")
}

func plotTable(b tab, command tableCommand) {
	b.changeQuery("table=trial")
	b.checkValue(`[...document.forms["table-form"].elements.x.options].map(o => o.text)`, "-,trial,score,lr,duration,records,errors")
	b.choose("x", "lr")
	b.choose("y", "score")
	b.choose("color", "optimizer")
	b.awaitText("#query-note", "12 rows without both numbers")
	b.checkValue(countDots, "36,36,36")
	b.awaitText(".scatter .legend", "optimizer:=1+1adamsgd")
	b.click("#log-axes [value=x]")
	b.checkValue(fmt.Sprintf(axisLabels, "middle"), "1E-5 1E-4 0.001 0.01 0.1")

	// The highest point is the best trial.
	at := b.locate(`(svg => {
		const points = [...svg.querySelectorAll(".dots")].flatMap(path => path.getAttribute("d").match(/[\d.]+ [\d.]+/g) || [])
		const [x, y] = points.map(point => point.split(" ").map(Number)).sort((a, b) => a[1] - b[1])[0], box = svg.getBoundingClientRect()
		return [box.x + x, box.y + y]
	})(document.querySelector(".points svg"))`)
	b.do(chromedp.MouseClickXY(at[0], at[1]))
	best := command.rows("--sort", "score")[0]
	b.awaitTrial(command, best)
	b.openQuery(b.evaluate("location.href"))
	b.awaitTrial(command, best)
	b.awaitText(".scatter .readout", "trial "+best[1]+" · lr 0.00")
	b.checkValue(countDots, "36,36,36")
	b.pictures(*screenshotDir, "table")

	b.click("#log-axes [value=y]")
	b.awaitText("#query-note", "6 points at zero or less")
	b.choose("color", "lr")
	b.click("#log-axes [value=color]")
	b.checkValue(`(`+countDots+`).split(",").length`, "8")
}

func useTableByKeyboard(b tab, command tableCommand) {
	b.until(`(e => e && !e.focus())(document.querySelector("[data-field=trial] .tabulate"))`)
	b.press(kb.Enter)
	b.awaitText("#query-note", "120 rows")
	b.press(strings.Repeat(kb.Tab, 6)) // past the form
	b.checkValue("document.activeElement.role", "grid")
	b.press(kb.End + kb.ArrowUp + kb.Enter)
	b.awaitTrial(command, command.rows()[118])
	b.press(kb.Tab + kb.Tab + kb.Tab + kb.Enter + kb.ArrowDown + kb.Enter) // the third column sorts
	b.awaitTrial(command, command.rows("--sort", "score")[1])

	b.choose("x", "lr")
	b.choose("y", "score")
	b.do(chromedp.Focus(chromedp.CSS(".points")))
	b.press(kb.PageUp + kb.ArrowDown + kb.ArrowDown + kb.Enter)
	b.awaitTrial(command, command.rows("--sort", "score")[2])
	b.checkValue("document.activeElement.className", "points")
}

func useTableOnPhone(b tab, _ tableCommand) {
	b.do(chromedp.EmulateViewport(360, 700))
	b.until(`(e => e && !void e.scrollIntoView() && scrollY > 700 && !e.click())(document.querySelector("[data-field=trial] .tabulate"))`)
	b.awaitText("#query-note", "120 rows")
	b.until(`(box => box.top >= 0 && box.bottom <= innerHeight)(document.querySelector(".grid").getBoundingClientRect())`)
	b.choose("x", "lr")
	b.choose("y", "score")
	b.until(`[...document.querySelectorAll(".points text, #table-form *")].map(e => e.getBoundingClientRect()).every(
		box => box.left >= 0 && box.right <= innerWidth)`)
	b.click(".grid tbody td")
	b.until(`document.querySelector("#live").getBoundingClientRect().bottom <= innerHeight + 1`)
}

func TestTableOfTenThousandRowsDrawsFewElements(t *testing.T) {
	b := open(t)
	dir := searchLog(t, 5000)
	b.openQuery(serve(t, dir) + "#table=trial&x=lr&y=score&color=trial&log=x")
	b.awaitText("#query-note", "10,000 rows")
	b.click(".grid [data-key=score]")
	b.checkTable(tableCommand(commandOn(t, dir)).rows("--sort", "score"))
	b.until(`document.querySelectorAll("#result *").length < 1500`)
	b.checkValue(`performance.getEntriesByType("resource").filter(e => e.name.includes("/table?")).length`, "1")
	b.pictures(*screenshotDir, "table-large")
}

func TestLiveTableKeepsItsPlace(t *testing.T) {
	b := open(t)
	m, log := start(t, t.TempDir(), "127.0.0.1:0")
	for trial := range 100 {
		log.Info("done", "trial", trial)
	}
	b.openQuery(m.PageURL() + "#table=trial")
	b.awaitText("#query-note", "100 rows")
	b.do(chromedp.Focus(chromedp.CSS(".grid")))
	b.press(kb.End)
	place := `[document.activeElement.className, document.querySelector(".grid").scrollTop]`
	before := b.evaluate(place)
	log.Info("done", "trial", 100)
	b.awaitText("#query-note", "101 rows")
	b.checkValue(place, before)
}

func TestTablePinsItsKeyOnlyIfOtherColumnsStayVisible(t *testing.T) {
	b := open(t)
	b.do(chromedp.EmulateViewport(360, 700))
	m, log := start(t, t.TempDir(), "127.0.0.1:0")
	log.Info("done", "order", 1, "request", "027b97bf-f3cc-3e09-898b-22520218664e")
	const keyStays = `(grid => {
		grid.scrollLeft = grid.scrollWidth
		return grid.querySelector("td.pinned").getBoundingClientRect().left >= grid.getBoundingClientRect().left
	})(document.querySelector(".grid"))`
	b.openQuery(m.PageURL() + "#table=order")
	b.awaitText(".grid td.pinned", "1")
	b.checkValue(keyStays, "true")
	b.changeQuery("table=request")
	b.awaitText(".grid td.pinned", "027b97bf")
	b.checkValue(keyStays, "false")
}

func TestLinesOnLogarithmicAxes(t *testing.T) {
	b := open(t)
	b.openQuery(serve(t, searchLog(t, 101)) + "#func=max(trial)&by=trial&curve=1")
	b.click("#log-axes [value=x]")
	b.click("#log-axes [value=y]")
	b.awaitText("#query-note", "1 point at zero or less")
	b.checkValue(fmt.Sprintf(axisLabels, "end"), "1 10 100")
	b.checkValue(fmt.Sprintf(axisLabels, "middle"), "1 2 5 10 20 50 100")
	b.until(`(([one, ten, hundred]) => ["cx", "cy"].every(name => {
		const at = dot => dot[name].baseVal.value
		return Math.abs(at(one) + at(hundred) - 2 * at(ten)) < .01
	}))([0, 9, 99].map(i => document.querySelectorAll("#result circle")[i]))`)
	for function, want := range map[string]string{
		"count/count":            "0.9 0.95 1 1.05 1.1",
		"(max(trial)+200)/1000":  "0.2 0.22 0.24 0.26 0.28 0.3",
		"(max(trial)+10)*1e-300": "1E-299 2E-299 5E-299 1E-298 2E-298",
	} {
		b.chartQuery(function, "trial", "")
		b.checkValue(fmt.Sprintf(axisLabels, "end"), want)
	}
	b.changeQuery("func=max(lr)&every=1m&log=x&log=y")
	b.checkValue(`[...document.querySelectorAll("#log-axes :not([hidden])")].map(e => e.value)`, "y")
	b.until(`document.querySelectorAll("#result circle").length === 7`)
}
