//go:build unix

package remote

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// testMergingConsumer compares a consumer of all parts with the command.
func (c *cluster) testMergingConsumer(t *testing.T) {
	var urls []string
	for _, url := range c.urls {
		urls = append(urls, withToken(url))
	}
	sources := map[string][]string{"directories": c.dirs, "URLs": urls, "one page": {withToken(servePage(t, c.dirs...))}}
	for flag, cfg := range map[string]consumer.Config{
		"--filter=seq>0":              {},
		"--filter=refused or trial=7": {FilterExpr: "refused or trial=7"},
		"--job=last":                  {Job: "last"},
	} {
		want := ask(t, withDirs([]string{"logs", "--json", flag}, c.dirs...)...).stdout
		for name, dirs := range sources {
			cfg.Dirs = dirs
			log := testutil.Value(consumer.Start(t.Context(), cfg))
			var got strings.Builder
			for rec, err := range log.Records(testutil.Context(t)) {
				if _, isGap := err.(*consumer.Gap); !isGap {
					testutil.Must(t, err)
					got.WriteString(string(rec.Line) + "\n")
				}
			}
			log.Close()
			if difference := firstDifference(byRun(got.String()), byRun(want)); difference != "" || want == "" {
				t.Errorf("%s with %s: %s", name, flag, difference)
			}
		}
	}
}

// byRun sorts JSON lines by their run, and keeps the order within each. There is none between runs.
func byRun(text string) string {
	run := func(line string) string {
		return line[strings.LastIndex(line, `"run":`):strings.LastIndex(line, `"seq":`)]
	}
	return strings.Join(slices.SortedStableFunc(strings.Lines(text), func(a, b string) int {
		return strings.Compare(run(a), run(b))
	}), "")
}

func TestMergingConsumerContinuesAfterABreakAndReportsAFailedPart(t *testing.T) {
	t.Parallel()
	first := writeLog(t, line(1, "one")+line(3, "three"))
	listen := page.ListenConfig{Address: "127.0.0.1:0", Token: token}
	second := testutil.Value(page.ServeDirs(t.Context(), listen, []string{writeLog(t, line(2, "two"))}))
	cfg := consumer.Config{Dirs: []string{first, second.URL}, Follow: true, RetryFor: time.Second}
	c := testutil.Value(consumer.Start(t.Context(), cfg))
	defer c.Close()
	next := func() string {
		for rec, err := range c.Records(testutil.Context(t)) {
			if err != nil {
				return err.Error()
			}
			return rec.Msg
		}
		return "the end"
	}
	if got, want := []string{next(), next(), next()}, []string{"one", "two", "three"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	second.Close()
	for range 2 {
		if got := next(); !strings.Contains(got, remote.Name(second.URL)) {
			t.Errorf("got %q, want an error that names the page", got)
		}
	}
}

func TestPythonReadsSeveralURLs(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "python3")
	t.Parallel()
	const script = `
import logbraid, subprocess, sys, warnings
class Popen(subprocess.Popen):
    def __init__(self, command, **options):
        assert "token" not in str(command), command
        super().__init__(command, **options)
subprocess.Popen = Popen
path, appended, *urls = sys.argv[1:]

with warnings.catch_warnings(record=True) as caught:
    seqs = [r["seq"] for r in logbraid.read(urls, filter="wanted", columns=["seq", "logbraid_job"])]
gaps = [str(w.message) for w in caught if w.category is logbraid.MissedRecordsWarning]
assert seqs == [1, 3, 4, 6], seqs
assert len(gaps) == 1 and "seq 5 to 5" in gaps[0], gaps

seqs = []
for batch in logbraid.read_batches(urls, follow=True, wait=0):
    seqs += [r["seq"] for r in batch]
    if seqs[-1] == 7:
        break
    if seqs[-1] == 6:
        with open(path, "a") as log:
            log.write(appended)
assert seqs == [1, 2, 3, 4, 6, 7], seqs

for dirs, options in (urls, {"durable": "d"}), (urls, {"until_end": True}), ([], {}), ([path, ""], {}):
    try:
        next(logbraid.read(dirs, **options))
    except ValueError as error:
        assert "token=" not in str(error), error
    else:
        sys.exit(f"{dirs} with {options} was accepted")

try:
    next(logbraid.read(urls[0][len("http://"):]))
except OSError as error:
    assert "token=" not in str(error), error
else:
    sys.exit("a URL without a scheme was accepted")`
	first := writeLog(t, line(1, "wanted")+line(2, "other")+line(4, "wanted"))
	second := writeLog(t, line(3, "wanted")+line(4, "wanted")+line(6, "wanted"))
	listen := page.ListenConfig{Address: "127.0.0.1:0", Token: "another-" + token}
	server := testutil.Value(page.ServeDirs(t.Context(), listen, []string{second}))
	defer server.Close()
	harness.Start(t, harness.Command{
		Args: []string{"python3", "-B", "-c", script, first + "/app.jsonl", line(7, "new"), withToken(servePage(t, first)), server.URL},
		Env:  []string{"PYTHONPATH=../../python", "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")},
	}).WaitOK()
}
