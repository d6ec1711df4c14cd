package page

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// pool has three children, of which the second is killed in its third step.
const pool = `
import logbraid, logging, multiprocessing, os, signal
logbraid.setup_logging()
def work(child):
    for step in range(40):
        with logbraid.context(child=child, step=step):
            if (child, step) == (1, 2): os.kill(os.getpid(), signal.SIGKILL)
            logging.info("step done")
logging.info("begins")
children = [multiprocessing.get_context("fork").Process(target=work, args=(n,)) for n in range(3)]
for child in children: child.start()
for child in children: child.join()
logging.info("ends")
`

func runPool(t *testing.T, dir string) {
	python := needs.Program(t, "python3")
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}})
	testutil.Must(t, err)
	defer m.Close(context.WithoutCancel(t.Context()))
	testutil.Must(t, m.Command(t.Context(), "w1", python, "-c", pool).Run())
}

func TestTimelineShowsProcessPool(t *testing.T) {
	b := open(t)
	dir := filepath.Join(t.TempDir(), "logs")
	runPool(t, dir)
	b.do(chromedp.Navigate(serve(t, dir)))
	has := func(selector string, n int) {
		t.Helper()
		b.until(fmt.Sprintf(`document.querySelectorAll(%q).length === %d`, selector, n))
	}
	b.awaitText("#runs-note", "1 run · 4 processes, 1 failed")
	b.awaitLoaded()
	has(".lane.process", 4)
	has(".lane .cross", 1)
	has("#workers tr", 1)

	// A click on the death shows that process alone, and the other lanes stay.
	at := b.locate(`(box => [box.x + box.width / 2, box.y + box.height / 2])(document.querySelector(".process .cross").getBoundingClientRect())`)
	b.drag(at[0], at[1], at[0], at[1])
	has("#live .line", 3)
	b.awaitText("#live .line:last-child", "SIGKILL")
	has(".process:has(.cross) .chosen", 1)
	has(".lane.process", 4)
	b.awaitText("#chips", b.text(".process:has(.cross) .name"))
	b.checkNoInjection()
	b.pictures(*screenshotDir, "pool")

	// A lane's name does the same. Without the process the run remains, and without the run no process does.
	b.click(".process .name")
	has("#live .line", 2)
	b.awaitText("#live", "begins")
	b.click("#chips button:last-child")
	b.awaitText("#live-note", "85 records")
	b.click(".process .name")
	has("#chips button", 2)
	b.click("#chips button:first-child")
	has("#chips button", 0)

	// The processes of a second job share those lanes.
	runPool(t, dir)
	b.do(chromedp.Reload())
	b.awaitText("#runs-note", "2 runs · 8 processes, 2 failed")
	has(".lane.process", 4)
}
