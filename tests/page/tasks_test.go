package page

import (
	"context"
	"path/filepath"
	"sync"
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

func TestManyGroupsLeaveTasksAndWorkersInSight(t *testing.T) {
	b := open(t)
	m, log := start(t, filepath.Join(t.TempDir(), "logs"), "127.0.0.1:0")
	var tasks sync.WaitGroup
	t.Cleanup(tasks.Wait)
	for i := range 20 {
		log.Error("cannot load the table", "logger", "load."+string(rune('a'+i)))
		tasks.Go(func() {
			_ = publisher.Do(t.Context(), func(ctx context.Context) error { <-ctx.Done(); return nil }, "order", i)
		})
	}
	b.do(chromedp.Navigate(m.PageURL()))
	b.until(`document.querySelectorAll(".group").length === 20 && document.querySelector("#workers tr")`)
	b.awaitText("#tasks-note", "20 open")
	b.pictures(*screenshotDir, "groups")
	inSight := func(selector string) {
		t.Helper()
		b.until(`(e => {
			const box = e.getBoundingClientRect()
			return e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))
		})(document.querySelector("` + selector + `"))`)
	}
	inSight(".task")
	inSight("#workers tr")
	b.until(`!void document.querySelector(".group:last-child").scrollIntoView({block: "nearest"})`)
	log.Error("cannot load the table", "logger", "load.a")
	b.awaitText(".group:last-child strong", "2") // an update keeps the scroll position
	inSight(".group:last-child")
	inSight("#workers tr")
}
