package page

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	testserver "github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startPart starts a collector, and returns its page's URL with the token.
func startPart(t *testing.T, nats natsserver.Config, partitions string) (url string, stop func()) {
	dir := t.TempDir()
	cfg := collector.Config{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, NATS: nats, Partitions: partitions}
	service, err := admin.Start(t.Context(), cfg, admin.Options{HTTP: "127.0.0.1:0"})
	testutil.Must(t, err)
	stop = sync.OnceFunc(func() {
		service.Collector.Close(context.Background())
		service.Close()
	})
	t.Cleanup(stop)
	return service.PageURL(), stop
}

// The page knows three running collectors only by their URLs.
func TestStatusPageOfCluster(t *testing.T) {
	b := open(t)
	server := testserver.Start(t, nil)
	testutil.Must(t, server.GlobalAccount().AddMapping("logs.*.*", "logs.{{partition(12,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"))
	nats := natsserver.Config{URL: server.ClientURL()}
	first, _ := startPart(t, nats, "0-3/12")
	second, _ := startPart(t, nats, "4-7/12")
	third, stopThird := startPart(t, nats, "8-11/12")
	var workers []*publisher.Publisher
	for _, name := range []string{"w3", "w4", "w5"} { // they hash to one collector each
		w := testutil.Value(publisher.New(publisher.Config{NATS: nats, App: "etl", Worker: name}))
		t.Cleanup(func() { w.Close(context.Background()) })
		w.Logger("load").Info("opening the table of " + name)
		w.Logger("load").Error("no such table")
		testutil.Must(t, w.Flush(testutil.Context(t)))
		workers = append(workers, w)
	}
	const partNote = "only part of the log"
	b.do(chromedp.Navigate(serve(t, first, second)))
	b.awaitText("#missed", partNote+": it covers partitions 0-7 of 12")

	b.do(chromedp.Navigate(serve(t, first, second, third) + "#filter=app=etl"))
	b.awaitText("#verdict.good", "Every record is arriving")
	b.awaitText(".group strong", "3")
	b.until(`document.querySelectorAll("#workers tr").length === 3`)
	for _, w := range workers {
		w.Logger("load").Info("retrying")
	}
	b.until(`document.querySelectorAll("#live .line").length === 9`)
	b.until(`[...document.querySelectorAll("#workers tr")].filter(row => /w\d\s+3\s+1\s/.test(row.innerText)).length === 3`)
	if notes := b.text("#missed"); strings.Contains(notes, partNote) {
		t.Errorf("all parts together have the note: %s", notes)
	}
	b.pictures(*screenshotDir, "cluster")

	b.search("level>=error worker=w5")
	b.until(`document.querySelectorAll("#live .line").length === 1`)
	b.click("#live .line time")
	b.awaitText("#around", "opening the table of w5")
	b.closeContext()

	testutil.Must(t, workers[2].Close(testutil.Context(t)))
	stopThird()
	address, token, _ := strings.Cut(third, "/?token=")
	b.awaitText("#verdict:not(.good)", address)
	if text := b.text("body"); strings.Contains(text, token) {
		t.Errorf("the page shows a part's token:\n%s", text)
	}
}
