package page

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func TestStatusPageListsOpenTasks(t *testing.T) {
	b := open(t)
	m, log := start(t, filepath.Join(t.TempDir(), "logs"), "127.0.0.1:0")
	ctx, finish := context.WithCancel(t.Context())
	defer finish()
	for trial := 17; trial < 20; trial++ {
		begun := make(chan struct{})
		go publisher.Do(ctx, func(ctx context.Context) error {
			log.InfoContext(ctx, "loading")
			close(begun)
			<-ctx.Done()
			return nil
		}, "trial", trial, "data", "<b>a & b</b>")
		<-begun
	}
	b.do(chromedp.Navigate(m.PageURL()))
	b.awaitText("#tasks-note", "3 open")
	b.awaitText(".task:first-child", `trial=17 data="<b>a & b</b>"`)
	b.click(".task:first-child")
	b.until(`document.querySelectorAll("#live .line").length === 1`)
	b.awaitText("#live .line", "trial=17")
	b.checkNoInjection()
	b.pictures(*screenshotDir, "tasks")
	finish()
	b.awaitText("#tasks-note", "none open")
}
