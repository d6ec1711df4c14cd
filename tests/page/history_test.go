package page

import (
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	ui "github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var screenshotDir = flag.String("look", "", "directory for screenshots of the tests")

// finishedLog writes an hour of trades, a day ago, by four workers and a hostile one that crashes.
func finishedLog(t *testing.T) string {
	dir := t.TempDir()
	ctx := t.Context()
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "search", Handlers: []string{"json://" + dir + "/app.jsonl?rotate=200KiB"}})
	testutil.Must(t, err)
	random := rand.New(rand.NewPCG(1, 2))
	began := time.Now().Add(-24 * time.Hour).Truncate(time.Hour)
	long := hostile + "\u202e" + strings.Repeat("W", 100)
	for w, name := range []string{"w1", "w2", "w3", "w4", "z" + hostile} {
		p, err := m.Publisher(name)
		testutil.Must(t, err)
		if w == 4 {
			p.Logger(hostile).Log(record.Fatal, long, slog.String(hostile, long), slog.String("trial", long), slog.Int("gain", 900))
			break
		}
		for i := range 900 {
			r := slog.NewRecord(began.Add(time.Duration(4*i+w)*time.Second), slog.LevelInfo, "trade closed", 0)
			r.Add("logger", "trades", "trial", i%9, "gain", random.NormFloat64()*5+float64(w)-1.5)
			testutil.Must(t, p.SlogHandler().Handle(ctx, r))
		}
		if err := p.Flush(ctx); err != nil { // so the file has one worker after the other
			t.Fatal(err)
		}
	}
	testutil.Must(t, m.Close(ctx))
	return dir
}

// serve serves a finished log as "logbraid serve" does, and returns its address with the token.
func serve(t *testing.T, dirs ...string) string {
	s, err := ui.ServeDirs(t.Context(), ui.ListenConfig{Address: "127.0.0.1:0"}, dirs)
	testutil.Must(t, err)
	t.Cleanup(func() { s.Close() })
	return s.URL
}

func TestStatusPageOfFinishedLog(t *testing.T) {
	b := open(t)
	b.do(chromedp.Navigate(serve(t, finishedLog(t))))
	b.until(`document.querySelector("#verdict.good")?.textContent === "The log is complete"`)
	b.awaitText("#live", "Show earlier records")
	b.awaitText("#workers tr", "crashed")
	b.awaitLoaded()
	b.until(`(box => box.height > innerHeight * .6 && box.bottom === innerHeight)(document.querySelector("#live").getBoundingClientRect())`)
	b.until(`document.querySelector("#table").getBoundingClientRect().right <= innerWidth`) // with a long name and dates
	b.click("[data-panel=query]")
	b.awaitText("#result", "fatal")
	b.do(chromedp.SetValue(chromedp.CSS("#query [name=by]"), "trial"), chromedp.SendKeys(chromedp.CSS("#query [name=func]"), " sum(number(gain))"+kb.Enter))
	b.awaitText("#result", "onerror")
	b.checkNoInjection()
	b.pictures(*screenshotDir, "hostile")
	b.do(chromedp.EmulateViewport(360, 700))
	b.checkNoInjection()
	b.do(chromedp.EmulateViewport(1366, 800))
	b.click("[data-sort=name]")
	b.awaitText("#workers tr", "w1")

	b.until(`!([...document.querySelectorAll("#result .pick")].pop()).click()`) // the hostile value finds its record
	b.until(`document.querySelector("#live-note").textContent === "1 record"`)
	b.search("")
	b.awaitText("#live-note", "3,6")
	b.click(`#live [title^="logger=trades"]`)
	b.awaitText("#live-note", "3,600 records")

	// Scrolling reads on in both directions, and no record is left out or comes twice.
	const seconds = `[...document.querySelectorAll("#live .line time")].map(e => Date.parse(e.title) / 1000 % 3600)`
	b.do(chromedp.Focus(chromedp.CSS("#live")))
	b.until(`!(document.querySelector("#live").scrollTop = 0) && ` + seconds + `.length >= 400`)
	b.until(seconds + `.every((s, i, all) => !i || s === all[i - 1] + 4) && !document.querySelector("#live").request`)
	b.do(chromedp.KeyEvent("g"))
	b.until(seconds + `[0] === 0 && document.querySelector("#earlier").hidden`)
	b.until(`(document.querySelector("#live").scrollTop = 1e6) && ` + seconds + `.length >= 400`)
	b.until(seconds + `.every((s, i) => s === i * 4 || i >= 900)`)

	// From the 31st bar to the 60th, of 120 with 30 seconds each.
	b.awaitLoaded()
	at := b.locate(`(box => [box.x + box.width * 30.5 / 120, box.x + box.width * 59.5 / 120, box.y + 3])(document.querySelector("#chart .info").getBoundingClientRect())`)
	b.drag(at[0], at[2], at[1], at[2])
	b.awaitText("#live-note", "900 records")
	b.awaitText("#workers tr", "225")
	b.awaitText("#groups-note", "nothing that matches")
	b.until(`[...document.querySelectorAll("#chart text")].slice(2).every(e => /\d\d:\d\d$/.test(e.textContent) && e.textContent.split(":").length === 2)`)

	// Fields: in, out, and as a column, which the download has too.
	b.awaitLoaded()
	b.click(`[data-key="+trial=3"]`)
	b.awaitText("#live-note", "100 records")
	b.until(`!history.back()`)
	b.awaitText("#live-note", "900 records")
	b.click(`[data-key="-trial=4"]`)
	b.awaitText("#live-note", "800 records")
	b.click(`[data-key="|trial"]`)
	b.until(`document.querySelector("#live .line .cell")?.title.startsWith("trial=") && !document.querySelector("#live .line .text").textContent.includes("trial=")`)
	b.until(`window.asked ||= fetch(document.querySelector("#csv").href).then(r => r.text()).then(text => { window.csv = text.trim().split("\n") })`)
	b.until(`window.csv?.length === 801 && csv[0] === "time,level,logger,worker,msg,error,trial,fields"`)

	b.until(`location.hash = location.hash.replace("by=trial", "by=worker&every=1m").replace("count+", "")`)
	b.until(`document.querySelectorAll("#result path").length === 4 && document.querySelectorAll("#result circle").length === 60`)
	b.pictures(*screenshotDir, "history")
	b.search("gian<0")
	b.awaitText("#live-note", "gain")
	b.search("gain<0 or (")
	b.awaitText("#problem", "^")

	b.do(chromedp.Focus(chromedp.CSS("#job")))
	b.awaitText("#job", "Job 1")
	b.until(`location.hash = "job=" + document.querySelector("#job").options[2].value + "&where=trial%3D3&worker=w1&level=info"`)
	b.awaitText("#live-note", "100 records")
}

// A master that is killed leaves no error record.
func TestStatusPageShowsKilledJob(t *testing.T) {
	b := open(t)
	dir := t.TempDir()
	const start = `{"time":"2020-03-10T03:0%d:00.000000000Z","level":"info","logger":"logbraid","msg":"logbraid collector started","command":%q,` +
		`"app":"logbraid","worker":"collector","run":%q,"seq":1}` + "\n"
	log := fmt.Appendf(nil, start+start, 0, "./etl "+hostile, "AAAAAAAAAA", 5, "./report", "BBBBBBBBBB")
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), log, 0o600))
	b.do(chromedp.Navigate(serve(t, dir)))
	b.awaitText("#groups-note", "a job did not end well")
	b.awaitText("#endings", "job AAAAAAAAAA (")
	b.until(`document.querySelector("#job").dispatchEvent(new Event("pointerenter"))`)
	b.awaitText("#job", "· died · >0s")
	b.checkNoInjection()
	b.pictures(*screenshotDir, "died")
}

// A month of nights, with more error groups and workers than the side panel has room for.
func TestOldTimestampsIncludeDate(t *testing.T) {
	b := open(t)
	dir := t.TempDir()
	const line = `{"time":"2020-03-%02dT02:00:00.000000000Z","level":"error","logger":"etl.step%d","msg":"disk full","app":"etl","worker":"w%[2]d","run":"R%09[2]d","seq":1}` + "\n"
	var log []byte
	for day := 1; day <= 30; day++ {
		log = fmt.Appendf(log, line, day, day)
	}
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), log, 0o600))
	b.do(chromedp.Navigate(serve(t, dir)))
	b.awaitText("#groups", "2020-03-17 02:00:00")
	b.awaitText("#workers", "2020-03-17 02:00:00")
	b.pictures(*screenshotDir, "nights")
	b.until(`(side => side.scrollHeight > side.clientHeight && side.scrollWidth <= side.clientWidth)(document.querySelector("aside"))`)
	b.until(`![...document.querySelectorAll("aside :not(#wrong-box)")].some(e => getComputedStyle(e).overflowY === "auto" && e.scrollHeight > e.clientHeight)`)
	b.click("#live .line:last-child time")
	b.awaitText("#around-log", "2020-03-30")
}
