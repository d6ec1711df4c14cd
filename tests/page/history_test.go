package page

import (
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	ui "github.com/logbraid/logbraid/internal/ui/page"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
)

var look = flag.String("look", "", "directory for screenshots of TestFinishedLog")

// finishedLog writes an hour of trades, a day ago, by four workers and a hostile one that crashes.
func finishedLog(t *testing.T) string {
	dir, ctx := t.TempDir(), t.Context()
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "search", Handlers: []string{"json://" + dir + "/app.jsonl?rotate=200KiB"}})
	if err != nil {
		t.Fatal(err)
	}
	random, began := rand.New(rand.NewPCG(1, 2)), time.Now().Add(-24*time.Hour).Truncate(time.Hour)
	long := hostile + "\u202e" + strings.Repeat("W", 100)
	for w, name := range []string{"w1", "w2", "w3", "w4", "z" + hostile} {
		p, err := m.Publisher(name)
		if err != nil {
			t.Fatal(err)
		}
		if w == 4 {
			p.Logger(hostile).Log(record.Fatal, long, slog.String(hostile, long), slog.String("trial", long), slog.Int("gain", 900))
			break
		}
		for i := range 900 {
			r := slog.NewRecord(began.Add(time.Duration(4*i+w)*time.Second), slog.LevelInfo, "trade closed", 0)
			r.Add("logger", "trades", "trial", i%9, "gain", random.NormFloat64()*5+float64(w)-1.5)
			if err := p.SlogHandler().Handle(ctx, r); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := m.Close(ctx); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestFinishedLog(t *testing.T) {
	b := open(t)
	s, err := ui.ServeDirs(t.Context(), "127.0.0.1:0", []string{finishedLog(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	click := func(selector string) { // by script: the rows of a view are replaced each second
		b.until(fmt.Sprintf(`(e => e && !e.click())(document.querySelector(%q))`, selector))
	}
	enter := func(selector, text string) { b.do(chromedp.SendKeys(chromedp.CSS(selector), text+kb.Enter)) }
	b.do(chromedp.EmulateViewport(1280, 1200), chromedp.Navigate(s.URL))
	b.shows("#verdict.good", "The log is complete")
	b.shows("#live", "Show earlier records")
	b.shows("#workers tr", "crashed")
	enter("#query [name=func]", "sum(gain) count"+kb.Tab+"trial")
	b.shows("#result", "onerror")
	b.until(`!document.querySelector("body img, body script") && document.title === "logbraid"`)
	b.pictures(*look, "hostile")
	b.do(chromedp.EmulateViewport(360, 700))
	b.until(`document.documentElement.scrollWidth <= 360`)
	b.do(chromedp.EmulateViewport(1280, 1200))
	click("[data-sort=name]")
	b.shows("#workers tr", "w1")

	click("#result .pick") // the hostile value finds its record
	b.shows("#live-note", "1 record ")
	click("#chips button")
	b.shows("#live-note", "3,6")
	click(`#live [title*="trades"]`)
	b.shows("#live-note", "3,600 records")
	click("#live button")
	b.until(`document.querySelectorAll("#live .line").length === 200`)

	// From the 31st bar to the 60th, of 30 seconds each.
	at, err := chromedp.Run(b.ctx, chromedp.Evaluate[[]float64](`[30, 59].flatMap(i => {
		const box = document.querySelectorAll("#chart rect")[i].getBoundingClientRect()
		return [box.x + 3, box.y + 3]
	})`))
	if err != nil {
		t.Fatal(err)
	}
	b.do(chromedp.MouseEvent("mousePressed", at[0], at[1], chromedp.ButtonLeft), chromedp.MouseEvent("mouseMoved", at[2], at[3], chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseReleased", at[2], at[3], chromedp.ButtonLeft))
	b.shows("#live-note", "900 records")
	click(`#live [title$="trial=3"]`)
	b.shows("#live-note", "100 records")
	b.until(`!history.back()`)
	b.shows("#live-note", "900 records")

	b.until(`location.hash = location.hash.replace("by=trial", "by=worker&every=1m").replace("+count", "")`)
	b.until(`document.querySelectorAll("#result path").length === 4 && document.querySelectorAll("#result circle").length === 60`)
	b.pictures(*look, "history")
	enter("#where", "gian<0")
	b.shows("#live-note", "gain")
	enter("#where", "gain")
	b.shows("#live-note.problem", "is not a field")
}
