package page

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/embedded"
)

var (
	write = flag.String("write", "", "directory for the pictures")
	busy  = flag.Duration("busy", 15*time.Minute, "how long the workers log before the pictures; the chart is full after 15m")
)

// TestPictures writes the pictures for the docs: a job pool on a busy day.
func TestPictures(t *testing.T) {
	if *write == "" {
		t.Skip("writes pictures with -write DIRECTORY")
	}
	b := open(t)
	ctx := t.Context()
	dir := filepath.Join(t.TempDir(), "logs")
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "search", Levels: "debug", HTTP: "127.0.0.1:0", Handlers: []string{
		"json://" + dir + "/app.jsonl?rotate=100MiB", "file://" + dir + "/app.log?level=info", "json://" + dir + "/orders.jsonl?logger=orders"}})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close(context.WithoutCancel(ctx))
	work, stop := context.WithCancel(ctx)
	defer stop()
	for i := range 8 {
		p, err := m.Publisher(fmt.Sprint("w", i+1))
		if err != nil {
			t.Fatal(err)
		}
		go trials(work, slog.New(p.SlogHandler()), i)
	}
	<-time.After(*busy)
	b.do(chromedp.Navigate(m.PageURL() + "#func=count&by=logger&every=10s"))
	b.until(`document.querySelectorAll("#live .line").length > 50 && document.querySelectorAll(".group").length >= 4 && document.querySelector("#result path")`)
	b.pictures(*write, "page")
}

// pictures writes the page narrow, dark and light, unless dir is empty.
func (b tab) pictures(dir, name string) {
	if dir == "" {
		return
	}
	for _, p := range []struct {
		name, scheme string
		width        int64
	}{{"narrow", "light", 420}, {"dark", "dark", 1280}, {"light", "light", 1280}} {
		media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: p.scheme}}}
		if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, media); err != nil {
			b.t.Fatal(err)
		}
		b.do(chromedp.EmulateViewport(p.width, 1200), chromedp.Reload(), chromedp.Sleep(3*time.Second)) // for a rate
		png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name+"-"+p.name+".png"), png, 0o644)
		}
		if err != nil {
			b.t.Fatal(err)
		}
	}
}

// trials logs what a worker of a parameter search does, some hundred records a second.
func trials(ctx context.Context, log *slog.Logger, worker int) {
	r := rand.New(rand.NewPCG(1, uint64(worker)))
	began := time.Now()
	for trial := worker; ctx.Err() == nil; trial += 8 {
		part := float64(time.Since(began)) / float64(*busy) // of the time until the pictures
		log.Info("trial begins", "logger", "search", "trial", trial, "fast", 3+r.IntN(20), "slow", 30+r.IntN(70))
		for i := range 20 {
			if i%2 == 0 {
				log.Debug("price", "logger", "prices", "symbol", "BTC-USD", "price", 64000+r.IntN(999))
			}
			if 0.72 < part && part < 0.78 && (worker == 2 || worker == 4) {
				log.Error(fmt.Sprintf("connect to exchange: timeout after %d ms", 1000+r.IntN(9000)), "logger", "orders", "trial", trial)
			} else {
				log.Info("order placed", "logger", "orders", "trial", trial, "symbol", "BTC-USD", "price", 64000+r.IntN(999))
			}
			time.Sleep(time.Duration(r.Float64() * (100 + 20*math.Sin(17*part)) * float64(time.Millisecond)))
		}
		switch n := r.IntN(1 + int(busy.Seconds())); {
		case n < 9:
			log.Warn(fmt.Sprintf("price is %d s old, using the last one", 2+r.IntN(60)), "logger", "prices")
		case n < 10:
			log.Error(fmt.Sprintf("trial %d: no convergence after %d steps", trial, 100+r.IntN(900)), "logger", "search")
		case n < 12:
			log.Warn(fmt.Sprintf("retry %d of 5", 1+r.IntN(5)), "logger", "orders", "trial", trial)
		}
	}
}
