//go:build unix

package commands

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// tradingJob logs like the demo into dir/logs. Trial n has a trade that gains n in n bars, and one that loses 0.5 in 100+n.
// It calls beforeClose while the master is still running.
func tradingJob(t *testing.T, dir string, firstTrial int, beforeClose func()) {
	t.Helper()
	logs := filepath.Join(dir, "logs")
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: logs, App: "search", FSync: "never", Handlers: []string{"json://" + logs + "/app.jsonl"}})
	testutil.Must(t, err)
	defer m.Close(context.Background())
	p, err := m.Publisher(fmt.Sprint("w", firstTrial))
	testutil.Must(t, err)
	for n := firstTrial; n < firstTrial+6; n++ {
		trial, market := slog.Int("trial", n), slog.String("market", "=copper")
		p.Logger("search").Info("trial begins", trial, slog.Int("fast", 10+n%2))
		p.Logger("trades").Info("trade closed", trial, market, slog.Int("bars", n), slog.Int("gain", n))
		p.Logger("trades").Info("trade closed", trial, market, slog.Int("bars", 100+n), slog.Float64("gain", -0.5))
	}
	for minute, msg := range []string{"no convergence", "out of cash"}[:min(firstTrial, 2)] {
		at := time.Date(2026, 3, 10, 10, minute, 30, 0, time.UTC)
		err = errors.Join(err, p.SlogHandler().Handle(t.Context(), slog.NewRecord(at, slog.LevelError, msg, 0)))
	}
	beforeClose()
	testutil.Must(t, errors.Join(err, m.Close(t.Context())))
}

func repositoryFile(t *testing.T, path string) string {
	t.Helper()
	return testutil.ReadFile(t, filepath.Join("../../..", path))
}

// startListing runs a shell script in dir, which is also on its PATH.
func startListing(t *testing.T, dir, script string) *harness.Process {
	return harness.Start(t, harness.Command{Name: "sh", Args: []string{"sh", "-c", `PATH=$PWD:/usr/bin:$PATH; ` + script}, Dir: dir, Env: []string{asProgram + "=1"}})
}

func TestSearchGuideExamples(t *testing.T) {
	t.Parallel()
	page, joins := cutSection(t, repositoryFile(t, "docs/guides/search.md"), "Joins: DuckDB and pandas")
	page, remote := cutSection(t, page, "Read from another machine")
	sh := sampleShell(t)
	blocks := shellListings(t, page+repositoryFile(t, "docs/reference/query.md"))
	blocks[0], blocks[1] = blocks[1], blocks[0] // the page shows a result before its set-up
	sh.Run(blocks...)

	t.Run("NATS", func(t *testing.T) {
		sh := newManualShell(t, nil)
		m, log := startJob(sh)
		p := sh.Start(strings.Replace(shellListings(t, remote)[0].Text, "nats://logs.example.com", m.URL(), 1), m.ReaderEnv()...)
		harness.Until(t, "a warning over NATS", func() bool {
			log.Info("loading")
			log.Warn("disk full")
			return strings.Contains(p.Stdout(), "[w1] disk full")
		})
		if strings.Contains(p.Stdout(), "loading") {
			t.Error(p.Stdout())
		}
	})
	listings := shellListings(t, joins)
	t.Run("pandas", func(t *testing.T) {
		long.Costly(t)
		pandas := *sh
		pandas.T = t
		if pandas.Start("python3 -c 'import pandas'").Wait() != 0 {
			t.Skip("needs pandas")
		}
		pandas.Run(listings[0])
	})
	t.Run("DuckDB", func(t *testing.T) {
		sh := newManualShell(t, map[string]string{"duckdb": `^trial,beaten\n12,11\n11,10\n$`})
		if sh.Start("command -v duckdb").Wait() != 0 {
			t.Skip("needs duckdb")
		}
		tradingJob(t, sh.Dir, 1, func() {})
		tradingJob(t, sh.Dir, 7, func() {})
		sh.Run(listings[1])
		compareExtremesWithDuckDB(t, sh)
	})
}

// compareExtremesWithDuckDB compares max_by and min_by on random trials. All have an ID, since DuckDB skips a row without one.
func compareExtremesWithDuckDB(t *testing.T, sh *listing.Shell) {
	random := rand.New(rand.NewPCG(1, 2))
	var log strings.Builder
	for trial, rank := range random.Perm(5000) { // no two scores are equal
		score := testutil.OneOf(random, fmt.Sprint(float64(rank-2500)/7), fmt.Sprint(float64(rank-2500)/7), "null")
		fmt.Fprintf(&log, `{"msg":"done","strategy":%d,"trial":%d,"name":"n%x","score":%s}`+"\n", random.IntN(100), trial, random.Uint32(), score)
	}
	sh.Write("trials.jsonl", log.String())
	const functions = "max_by(trial,score), min_by(trial,score), max_by(name,score), min_by(name,trial)"
	rowsOf := func(command string) string {
		p := sh.Start(command)
		p.WaitOK()
		_, rows, _ := strings.Cut(p.Stdout(), "\n")
		return rows
	}
	got := rowsOf(`logbraid query "` + functions + `" --by strategy --csv trials.jsonl 2>/dev/null`)
	want := rowsOf(`duckdb -csv -c "SELECT strategy, ` + functions + ` FROM read_ndjson('trials.jsonl') GROUP BY 1 ORDER BY 1"`)
	if got != want || strings.Count(got, "\n") < 99 {
		t.Errorf("got\n%s\nDuckDB has\n%s", got, want)
	}
}

// Each of the reference's examples of file formats parses as a warning.
func TestDocumentedFileFormatsParse(t *testing.T) {
	t.Parallel()
	lines := listing.Read(t, "../../../docs/reference/query.md").In("text")[0].Text
	sh := newManualShell(t, nil)
	sh.Write("other.log", lines)
	sh.Expect("logbraid query count --by level --csv other.log", "^level,count\nwarn,4\n$")
}

const syncScript = `import logging, sys
logging.basicConfig(level=logging.INFO)
log = logging.getLogger("sync")

def save(order):
    return order["qty"]

for n in (17, 18):
    log.warning("order %d has no address", n)
log.info("saving orders")
save({"qty": 1} if len(sys.argv) > 1 else {})
`

// pythonShell returns a shell for a test whose jobs are Python scripts. It marks the test as costly and parallel.
func pythonShell(t *testing.T, answers map[string]string) *listing.Shell {
	long.Costly(t)
	t.Parallel()
	sh := newManualShell(t, answers)
	if sh.Start("command -v python3").Wait() != 0 {
		t.Skip("needs python3")
	}
	sh.Mask = varyingText
	return sh
}

func TestErrorsGuideExamples(t *testing.T) {
	sh := pythonShell(t, map[string]string{
		"errors --most": `^count.*\n4 .* WARN sync order # has no address\n`,
		"--new":         `^count.*\n.* worker failed: exit status 1\n.* KeyError: .qty. in save .*\n\njob .* failed with exit status 1\n$`,
		"errors -f":     `^count.*\n.* FATAL logbraid worker killed: SIGKILL\n^C`,
		"--group":       `^(.* order 1[78] has no address.*\n){4}$`,
		"--failed":      `^number.*\n +3 .* failed .*\n +4 .* killed .*\n$`,
		"--app backup":  `^number.*\n +1 .* ok .*\n$`,
		"logs --job 3":  `^.* collector started .*\n(.*\n)+.* job ended .*exit_status=1\n$`,
		"query count":   `^level +count\nerror +2\ninfo +1\nwarn +2\n$`,
		"--until-end":   `^.*\n.* loading\n.* worker killed .*\n.* job ended .*\n$`,
	})
	sh.Write("backup.sh", "#!/bin/sh\necho saved 3 tables\n")
	sh.Write("sync.py", syncScript)
	sh.Write("etl", "#!/bin/sh\necho loading\nkill -9 $$\n")
	sh.Start(`logbraid run --app backup -- ./backup.sh
		logbraid run --app sync -- python3 sync.py ok
		logbraid run --app sync -- python3 sync.py
		logbraid run -- ./etl`).Wait()
	page, top := cutSection(t, repositoryFile(t, "docs/guides/errors.md"), "Top")
	page, levels := cutSection(t, page, "Log more for a while")
	page, _ = cutSection(t, page, "Alert on new errors")
	page, _ = cutSection(t, page, "Alert on silence")
	page, _ = cutSection(t, page, "Alert on a condition")
	page, _ = cutSection(t, page, "A job hangs") // see TestHangExample in tests/programs
	sh.Run(shellListings(t, page)...)

	_, log := startJob(sh)
	log.Error("disk full")
	cmd := exec.Command("sh", "-c", "PATH=$PWD; exec "+shellListings(t, top)[0].Text)
	cmd.Dir = sh.Dir
	term := harness.OnTerminal(t, cmd)
	term.WaitForScreen("disk full")
	term.Press("q")
	if err := cmd.Wait(); err != nil {
		t.Error("top:", err)
	}
	sh.Run(shellListings(t, levels)...)
}

func TestErrorsGuideAlertExamples(t *testing.T) {
	sh := pythonShell(t, nil)
	sh.Write("sync.py", syncScript)
	_, section := cutSection(t, repositoryFile(t, "docs/guides/errors.md"), "Alert on new errors")
	blocks := shellListings(t, section)
	sh.Mask = regexp.MustCompile(varyingText.String() + `|\bon \S+(: logbraid| \[)|--dir \S+`)
	sh.Run(blocks[0])
	sh.Expect(`eval "$(sed -n 's/^on [^:]*: //p' alerts.txt)"`, `Traceback`)
	sh.Run(blocks[1])
	sh.Expect("rm alerts.txt; "+blocks[0].Steps()[1].Command, `^sync: error is back after it was resolved: KeyError.*\non `)

	sh.Write("job.py", `import logging, sys
def save(errno, text):
    raise OSError(int(errno), text)
try:
    save(*sys.argv[1:])
except OSError:
    logging.exception("step failed")
`)
	cause := listing.Parse(t, "the section", section).In("text")[0].Text
	sh.Check(`job() { LOGBRAID_ALERT='cat > sent' LOGBRAID_ALERT_CAUSES=true logbraid run --app etl -- python3 job.py "$@" 2>/dev/null; }
		job 36 'File name too long'; job 28 'No space left on device'; head -1 sent`, cause)
}

func TestStatusPageGuideExamples(t *testing.T) {
	const url = `http://127.0.0.1:\d+/ .* page --dir \S+`
	sh := pythonShell(t, map[string]string{"logbraid run": url + `\n(.*\n)*done\n`, "logbraid collect": url + "^C"})
	sh.Env = []string{"LOGBRAID_HTTP=0"}
	sh.Write("job.py", "print('done')\n")
	tradingJob(t, sh.Dir, 1, func() {})
	server := harness.StartServer(t, harness.ServerSpec{})
	collect := "logbraid collect --nats-url " + server.URL
	page, access := cutSection(t, repositoryFile(t, "docs/guides/status-page.md"), "Who can open it")
	sh.Run(shellListings(t, strings.NewReplacer("--http 9464", "--http 0", "logbraid collect", collect).Replace(page))...)

	collector := sh.Start("exec " + collect) // its token ends with it
	harness.Until(t, "the collector's start", func() bool { return strings.Contains(collector.Stdout(), "msg=collecting") })
	sh.Run(shellListings(t, access)...)
}

// The status page's search box takes the language of --filter.
func TestStatusPageGuideFilterWorksInLogsCommand(t *testing.T) {
	t.Parallel()
	sh := sampleShell(t)
	filter := listing.Read(t, "../../../docs/guides/status-page.md").In("text")[0].Text
	sh.Expect("logbraid logs --filter '"+strings.TrimSpace(filter)+"' --columns status docs/examples/questions/shop.log", `\b502\b`)
}

// The output that the consumer guide shows is that of the demo's first trial.
func TestConsumerGuideOutputMatchesDemo(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	sh := newManualShell(t, nil)
	sh.Mask = varyingText
	testutil.Must(t, harness.Build(sh.Dir, "../../../docs/examples/losses"))
	sh.Start("logbraid demo -n 1 --trials 2").WaitOK()
	sh.Run(shellListings(t, repositoryFile(t, "docs/guides/consumers.md"))...)
}

// The example's workers fail at fixed times, so a stalled machine can miss the alert.
func TestAnalystReadmeExamples(t *testing.T) {
	long.Full(t)
	sh := pythonShell(t, nil)
	const example = "docs/examples/analyst"
	sh.Write(example+"/shop.py", repositoryFile(t, example+"/shop.py"))
	testutil.Must(t, harness.Build(sh.Dir, "../../../"+example))
	blocks := shellListings(t, repositoryFile(t, example+"/README.md"))
	job := sh.Start(blocks[0].Text)
	lines := strings.Split(blocks[1].Text, "\n")
	cmd := exec.Command("sh", "-c", strings.Replace(lines[0], "$ go run ./"+example, "exec ./analyst", 1))
	cmd.Dir = sh.Dir
	term := harness.OnTerminal(t, cmd)
	for _, text := range []string{" records, of the last 10s:", lines[3], " ALERT orders: "} {
		term.WaitFor(text)
	}
	term.Press("\x03")
	if err := cmd.Wait(); err != nil {
		t.Error("analyst:", err)
	}
	job.WaitOK()
}

// The examples can read during a job, after it, and from a checkpoint.
func TestConsumerGuideExamples(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	page, source := repositoryFile(t, "docs/guides/consumers.md"), repositoryFile(t, "docs/examples/losses/main.go")
	for part := range strings.SplitSeq(regexp.MustCompile("(?s)```go\n(.*?)\n```").FindStringSubmatch(page)[1], "\n\n") {
		if !strings.Contains(source, strings.ReplaceAll(part, "\n", "\n\t")) {
			t.Errorf("the example lacks what the page shows:\n%s", part)
		}
	}
	dir := t.TempDir()
	testutil.Build(t, dir+"/losses", "../../../docs/examples/losses")
	testutil.Build(t, dir+"/analyst", "../../../docs/examples/analyst")
	start := func(command string) *harness.Process {
		if strings.HasPrefix(command, "./losses") && !strings.Contains(page, command) {
			t.Errorf("the page lacks %s", command)
		}
		return harness.Start(t, harness.Command{Name: "example", Args: strings.Fields(command), Dir: dir})
	}
	losses := func(first int) (text string) {
		for n := first; n < first+6; n++ {
			text += fmt.Sprintf("w%d %d -0.5\n", first, n)
		}
		return text
	}
	const waiting = `level=WARN msg="waiting for the log" dir=logs from=logbraid` + "\n"
	want := func(p *harness.Process, text, diagnostic string) {
		t.Helper()
		p.WaitOK()
		output := regexp.MustCompile(`^time=\S+ `).ReplaceAllString(p.Stderr(), "")
		if p.Stdout()+"\n" != text || output != diagnostic {
			t.Errorf("%s%swant\n%s", p.Stdout(), p.Stderr(), text)
		}
	}
	follower, analyst := start("./losses -follow"), start("./analyst -dir logs -every 50ms -window 1h")
	harness.Until(t, "the follower to wait for the first job", func() bool { return strings.HasSuffix(follower.Stderr(), waiting) })
	for _, first := range []int{1, 7} {
		tradingJob(t, dir, first, func() {
			harness.Until(t, "the examples to show the running job", func() bool {
				return strings.HasSuffix(follower.Stdout()+"\n", losses(first)) && strings.Contains(analyst.Stdout(), fmt.Sprintf("trades: 0.0%% errors over 1h0m0s (0 of %d ", 2*first+10))
			})
		})
		want(start("./losses -durable report"), losses(first), "")
	}
	follower.Signal(syscall.SIGTERM)
	want(follower, losses(1)+losses(7), waiting)
	want(start("./losses"), losses(1)+losses(7), "")
}
