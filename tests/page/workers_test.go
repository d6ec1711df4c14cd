package page

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDeadWorkersDoNotHideLiveOne(t *testing.T) {
	b := open(t)
	m, log := start(t, filepath.Join(t.TempDir(), "logs"), "127.0.0.1:0")
	log.Info("working")
	for i := range 15 {
		p := testutil.Value(m.Publisher(fmt.Sprint("dead", i)))
		p.Logger("logbraid").Error("worker died")
		testutil.Must(t, p.Close(t.Context()))
	}
	b.do(chromedp.Navigate(m.PageURL()))
	b.awaitText("#workers-note", "16, recent failures first")
	b.awaitText("#workers tr:nth-child(11)", "w1")
	b.click("[data-sort=name]")
	b.awaitText("#workers tr:nth-child(16)", "w1")
}
