package page

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	testserver "github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// awaitLabel waits until an element that matches selector begins with text, as displayed, and is not truncated.
func (b tab) awaitLabel(selector, text string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`[...document.querySelectorAll(%q)].some(e => {
		const {content} = getComputedStyle(e, "::before")
		const prefix = content === "none" ? "" : content.replace(/[" ]/g, "")
		return (prefix + e.textContent).startsWith(%q) && e.scrollWidth <= e.clientWidth
	})`, selector, text))
}

func TestWorkersShowTheirAppOnceThereAreSeveral(t *testing.T) {
	b := open(t)
	nats := natsserver.Config{URL: testserver.Start(t, nil).ClientURL()}
	page, _ := startPart(t, nats, "")
	var tasks sync.WaitGroup
	t.Cleanup(tasks.Wait)
	startContainer := func(app, id string, level slog.Level) {
		w := testutil.Value(publisher.New(publisher.Config{NATS: nats, App: app, Worker: id}))
		t.Cleanup(func() { w.Close(context.Background()) })
		slog.New(w.SlogHandler()).Log(t.Context(), level, "no quote")
	}
	places := []string{"#live .line .worker", ".lane .name", "#workers .pick", ".task small", ".group small bdi"}

	startContainer("pricer", "3f9a1c", slog.LevelError)
	tasks.Go(func() {
		_ = publisher.Do(t.Context(), func(ctx context.Context) error { <-ctx.Done(); return nil }, "order", 7)
	})
	b.do(chromedp.Navigate(page))
	for _, selector := range places {
		b.awaitLabel(selector, "3f9a1c")
	}

	startContainer("gateway", "b27e90d4a6c1", slog.LevelInfo)
	for _, selector := range places {
		b.awaitLabel(selector, "pricer/3f9a1c")
	}
	b.awaitLabel("#live .line .worker", "gateway/b27e90d4a6c1")
	b.awaitLabel(".lane .name", "gateway/b27e90d4a6c1")
	b.pictures(*screenshotDir, "apps")
	b.click("#live .line.error time")
	b.awaitLabel("#around .worker", "pricer/3f9a1c")
	b.checkNoInjection()
}
