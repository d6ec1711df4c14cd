package page

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var soak = flag.Duration("soak", 0, "how long TestSoak takes; 30m shows whether something grows")

// TestSoak keeps the page open while workers log 100,000 records a second. Neither the browser nor the master may grow.
func TestSoak(t *testing.T) {
	if *soak == 0 {
		t.Skip("takes long: -soak 30m -timeout 0")
	}
	b := open(t)
	dir := filepath.Join(t.TempDir(), "logs")
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, App: "soak", HTTP: "127.0.0.1:0", Handlers: []string{"json://" + dir + "/app.jsonl?rotate=500MiB&keep=2"}})
	testutil.Must(t, err)
	defer m.Close(context.WithoutCancel(t.Context()))
	working, stop := context.WithCancel(t.Context())
	defer stop()
	for i := range 4 {
		p, err := m.Publisher(fmt.Sprint("w", i+1))
		testutil.Must(t, err)
		go logAtRate(working, slog.New(p.SlogHandler()), 25_000)
	}
	b.do(chromedp.Navigate(m.PageURL()))
	var first, last memory
	for began := time.Now(); time.Since(began) < *soak; {
		b.do(chromedp.Sleep(*soak / 30))
		last = b.memory()
		t.Logf("%s: %s, %s %s", time.Since(began).Round(time.Second), last, b.text("#numbers"), b.text("#missed"))
		if first == (memory{}) && time.Since(began) > *soak/5 { // everything has its size by then
			first = last
		}
	}
	if last.browser > 2*first.browser || last.nodes > 2*first.nodes || last.master > 2*first.master {
		t.Errorf("grown from %s to %s", first, last)
	}
	p, err := m.Publisher("last")
	testutil.Must(t, err)
	stop()
	b.until(`document.querySelector("#numbers").textContent.includes("· 0 records/s")`)
	p.Logger("").Error("the page still follows")
	b.awaitText("#live", "the page still follows")
	b.awaitText("#groups", "the page still follows")
	if !strings.Contains(b.text("#verdict"), "Every record is arriving") {
		t.Error(b.text("#verdict"))
	}
}

// logAtRate logs so many records a second, a warning among each thousand.
func logAtRate(ctx context.Context, log *slog.Logger, rate int) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for n, began := 0, time.Now(); ctx.Err() == nil; <-tick.C {
		for due := int(time.Since(began).Seconds() * float64(rate)); n < due; {
			if n++; n%1000 == 0 {
				log.Warn(fmt.Sprintf("price is %d s old", n%60), "logger", "prices")
			} else {
				log.Info("order placed", "logger", "orders", "number", n, "symbol", "BTC-USD")
			}
		}
	}
}

// memory is what the page takes in kB, and the master, which is this process, in MB.
type memory struct{ browser, nodes, master int }

func (m memory) String() string {
	return fmt.Sprintf("page %d kB and %d elements, master %d MB", m.browser, m.nodes, m.master)
}

func (b tab) memory() memory {
	b.t.Helper()
	if _, err := chromedp.Call(b.ctx, heapprofiler.CollectGarbage, cdp.Empty{}); err != nil {
		b.t.Fatal(err)
	}
	heap, err := chromedp.Run(b.ctx, chromedp.Evaluate[float64]("performance.memory.usedJSHeapSize / 1e3"))
	testutil.Must(b.t, err)
	nodes, err := chromedp.Run(b.ctx, chromedp.Evaluate[int]("document.querySelectorAll('*').length"))
	testutil.Must(b.t, err)
	var size, resident int
	text, err := os.ReadFile("/proc/self/statm")
	if err == nil {
		_, err = fmt.Sscan(string(text), &size, &resident)
	}
	testutil.Must(b.t, err)
	return memory{int(heap), nodes, resident * os.Getpagesize() / 1e6}
}
