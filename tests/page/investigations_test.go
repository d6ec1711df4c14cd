package page

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// commandOn returns a function that runs a reading command on a log, and returns its output.
func commandOn(t *testing.T, dir string) func(args ...string) string {
	program := harness.Program(t, "logbraid")
	return func(args ...string) string {
		t.Helper()
		out, err := exec.Command(program, append(args, "--dir", dir)...).Output()
		testutil.Must(t, err)
		return strings.TrimSpace(string(out))
	}
}

var printedTime = regexp.MustCompile(`(?m)^\d{4}-\S+Z`)

// awaitRecords waits until a log shows the n records that a command has printed. Their times identify them.
func (b tab) awaitRecords(log string, n int, printed string) {
	b.t.Helper()
	times := printedTime.FindAllString(printed, -1)
	if len(times) != n {
		b.t.Fatalf("the command printed %d records, want %d:\n%s", len(times), n, printed)
	}
	const inMicroseconds = `e => e.title.slice(0, 19) + "." + e.title.slice(20, -1).padEnd(6, "0").slice(0, 6) + "Z"`
	b.until(fmt.Sprintf(`[...document.querySelectorAll("%s .line time")].map(%s).join() === %q`,
		log, inMicroseconds, strings.Join(times, ",")))
}

// enterSince types the start of a time range.
func (b tab) enterSince(since string) {
	b.t.Helper()
	b.click(".menu:has(#times) summary")
	b.until(`!void document.querySelector("[name=since]").select()`)
	b.do(chromedp.SendKeys(chromedp.CSS("[name=since]"), since+kb.Enter))
}

type listedGroup struct {
	ID    string
	Count int
}

func parseGroups(t *testing.T, printed string, want int) (groups []listedGroup) {
	t.Helper()
	testutil.Must(t, json.Unmarshal([]byte(printed), &groups))
	if len(groups) != want {
		t.Fatalf("got %d groups, want %d: %s", len(groups), want, printed)
	}
	return groups
}

// twoNightsLog writes two failed jobs of 32 records, which began 32 and 8 hours ago.
func twoNightsLog(t *testing.T) string {
	var log strings.Builder
	for night, job := range []string{"AAAAAAAAAA", "BBBBBBBBBB"} {
		at := time.Now().UTC().Add(time.Duration(24*night-32) * time.Hour)
		own := fmt.Sprintf(`"app":"logbraid","worker":"collector","run":%q`, job)
		worker := fmt.Sprintf(`"app":"etl","worker":"w1","run":"%s-%[1]s"`, job)
		add := func(who string, seq int, content string) {
			at = at.Add(time.Second)
			fmt.Fprintf(&log, `{"time":"%s.999999999Z",%s,%s,"seq":%d}`+"\n", at.Format("2006-01-02T15:04:05"), content, who, seq)
		}
		add(own, 1, `"level":"info","logger":"logbraid","msg":"logbraid collector started","command":"etl","of_app":"etl"`)
		for row := 1; row <= 30; row++ {
			level, msg := "info", "row loaded"
			if row%10 == 0 {
				level, msg = "error", "disk full"
			} else if row%4 == 0 {
				level, msg = "warn", "row is late"
			}
			add(worker, row, fmt.Sprintf(`"level":%q,"logger":"load","msg":%q,"row":%d`, level, msg, row))
		}
		add(own, 2, `"level":"info","logger":"logbraid","msg":"logbraid job ended","duration_ms":31000,"exit_status":1`)
	}
	dir := t.TempDir()
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), log.String())
	return dir
}

func TestLastNightsFailuresAndTheirLink(t *testing.T) {
	b := open(t)
	dir := twoNightsLog(t)
	command := commandOn(t, dir)
	b.do(chromedp.Navigate(serve(t, dir)))
	b.awaitText("#endings", "AAAAAAAAAA")
	b.enterSince("soon")
	b.awaitText("#problem", "soon")
	b.enterSince("12h")
	b.awaitRecords("#lines", 32, command("logs", "--since", "12h"))
	b.awaitText("#live-note", "32 records")
	for _, g := range parseGroups(t, command("errors", "--since", "12h", "--json"), 2) {
		b.until(fmt.Sprintf(`document.querySelector('[data-key="%s"] strong')?.textContent === "%d"`, g.ID, g.Count))
	}
	b.until(`document.querySelectorAll("#endings p").length === 1`)
	b.awaitText("#endings", "job BBBBBBBBBB")
	b.do(chromedp.Focus(chromedp.CSS("#job")))
	b.awaitText("#job", "Job 2 · BBBBBBBBBB")

	// The link has the time that "12h" meant, and needs nothing of the first browser.
	b.until(`Math.round((Date.now() - Date.parse(new URLSearchParams(location.hash.slice(1)).get("since"))) / 36e5) === 12`)
	b.click(".group.error")
	failures := command("logs", "--since", "12h", "--level", "error")
	b.awaitRecords("#lines", 3, failures)
	b.click("#lines .line time")
	other := open(t)
	other.do(chromedp.Navigate(testutil.Value(chromedp.Run(b.ctx, chromedp.Evaluate[string]("location.href")))))
	other.awaitText("#around .here", "row=10")
	other.closeContext()
	other.awaitRecords("#lines", 3, failures)
}

func TestBackAndReload(t *testing.T) {
	b := open(t)
	dir := twoNightsLog(t)
	command := commandOn(t, dir)
	b.do(chromedp.Navigate(serve(t, dir)))
	b.search("level=error")
	failures := command("logs", "--filter", "level=error")
	b.awaitRecords("#lines", 6, failures)

	// Back leaves the context, even after a second record and a reload, and keeps the filter.
	b.click("#lines .line time")
	b.awaitText("#around .here", "row=10")
	b.until(`document.querySelector("#scope").hidden`)
	b.click("#around .line:last-child time")
	b.awaitText("#around .here", "row=20")
	b.do(chromedp.Reload())
	b.awaitText("#around .here", "row=20")
	b.click("#moment")
	b.awaitRecords("#lines", 21, command("logs", "--limit", "21"))
	b.until(`!history.back()`)
	b.awaitText("#around[open] .here", "row=20")
	b.until(`!history.back()`)
	b.until(`!document.querySelector("#around").open`)
	b.awaitRecords("#lines", 6, failures)

	// A closed context leaves no step behind.
	b.click("#lines .line time")
	b.closeContext()
	b.until(`!history.back()`)
	b.awaitRecords("#lines", 64, command("logs"))
}

// busyPool has a trial that fails after the other process has logged 30 records.
const busyPool = `
import logbraid, logging, multiprocessing
logbraid.setup_logging()
fork = multiprocessing.get_context("fork")
turn = fork.Barrier(2)
def trial(number):
    with logbraid.context(trial=number):
        if number == 0:
            logging.info("opening shard 7")
        turn.wait()
        for epoch in range(30 * number):
            logging.info("epoch done", extra={"epoch": epoch})
        turn.wait()
        if number == 0:
            logging.error("trial failed")
pool = fork.Pool(2)
pool.map(trial, range(2))
pool.close()
pool.join()
logging.info("search done")
`

func TestWhatCameBeforeInPool(t *testing.T) {
	b := open(t)
	python := needs.Program(t, "python3")
	dir := t.TempDir()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}})
	testutil.Must(t, err)
	err = m.Command(t.Context(), "w1", python, "-c", busyPool).Run()
	testutil.Must(t, m.Close(t.Context()))
	testutil.Must(t, err)
	command := commandOn(t, dir)
	printed := command("errors", parseGroups(t, command("errors", "--json"), 1)[0].ID)
	ofRun, ofProcess, _ := strings.Cut(printed, "the last records of pid ")
	if strings.Contains(ofRun, "shard 7") || !strings.Contains(ofProcess, "shard 7") {
		t.Fatalf("want the cause under the heading only:\n%s", printed)
	}

	b.do(chromedp.Navigate(serve(t, dir) + "#level=error"))
	b.click("#lines .line time")
	b.awaitText("#scope-process", "Only pid "+strings.Fields(ofProcess)[0])
	b.awaitText("#around-log", "epoch=29")
	b.pictures(*screenshotDir, "context-run")
	b.click("#scope-process")
	b.awaitRecords("#around", 2, ofProcess)
	b.do(chromedp.Reload())
	b.awaitRecords("#around", 2, ofProcess)
	b.pictures(*screenshotDir, "context-process")
	b.checkControlsHaveNames()
	b.click("#scope-run")
	b.awaitText("#around-log", "epoch=29")

	b.click("#moment")
	untilError, _, _ := strings.Cut(command("logs"), "trial failed")
	b.awaitRecords("#lines", strings.Count(untilError, "\n")+1, untilError)
}

func TestPauseAndResume(t *testing.T) {
	b := open(t)
	dir := t.TempDir()
	command := commandOn(t, dir)
	m, log := start(t, dir, "127.0.0.1:0")
	log.Info("row one")
	b.do(chromedp.Navigate(m.PageURL() + "#filter=msg%3Drow*"))
	b.awaitText("#lines", "row one")
	before := command("logs", "--filter", "msg=row*")
	b.click("#pause")
	b.awaitText("#live-note", "paused")
	log.Info("row two")
	log.Warn("row three")
	b.awaitText("#groups", "row three") // the panels go on
	b.awaitRecords("#lines", 1, before)
	b.click("#pause")
	b.awaitRecords("#lines", 3, command("logs", "--filter", "msg=row*"))
}
