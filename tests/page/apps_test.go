package page

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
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
	places := []string{"#live .line .worker", ".lane .name", "#workers .pick", ".task small", ".group small bdi"}

	pricer := testutil.Value(publisher.New(publisher.Config{NATS: nats, App: "pricer", Worker: "3f9a1c"}))
	t.Cleanup(func() { pricer.Close(context.Background()) })
	pricer.Logger("quotes").Error("no quote")
	tasks.Go(func() {
		_ = publisher.Do(t.Context(), func(ctx context.Context) error { <-ctx.Done(); return nil }, "order", 7)
	})
	b.do(chromedp.Navigate(page))
	for _, selector := range places {
		b.awaitLabel(selector, "3f9a1c")
	}

	// Not a second publisher, which would share this process's task.
	testutil.Must(t, natsclient.Connect(t, nats.URL).Publish("logs.gateway.b27e90d4a6c1", []byte("listening")))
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
