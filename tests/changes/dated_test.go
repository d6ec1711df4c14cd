//go:build unix

package changes

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const rowsPerJob = 500

// A datedLog is a directory to which jobs log numbered rows, in several files each.
type datedLog struct {
	*testing.T
	dir  string
	rows []string
}

func (l *datedLog) start(command string, args ...string) *harness.Process {
	args = append([]string{harness.Program(l, "logbraid"), command, "--dir", l.dir}, args...)
	return harness.Start(l, harness.Command{Name: command, Args: args})
}

func (l *datedLog) output(command string, args ...string) string {
	p := l.start(command, args...)
	p.Wait()
	return p.Stdout() + p.Stderr()
}

func (l *datedLog) job(options string, flags ...string) {
	for range rowsPerJob {
		l.rows = append(l.rows, fmt.Sprintf("<%d>", len(l.rows)))
	}
	input := testutil.WriteFile(l, filepath.Join(l.TempDir(), "rows"), strings.Join(l.lastRows(), "\n")+"\n")
	flags = append(flags, "--close-timeout", "5m", "--handler", "default://?rotate=16KiB&"+options, "--", "cat", input)
	l.start("run", flags...).WaitOK()
}

func (l *datedLog) lastRows() []string { return l.rows[len(l.rows)-rowsPerJob:] }

func (l *datedLog) expectRows(reader, text string, want []string) {
	l.Helper()
	if got := regexp.MustCompile(`<\d+>`).FindAllString(text, -1); !slices.Equal(got, want) {
		l.Errorf("%s: got %d rows, want the %d from %s on, in order: %.500s", reader, len(got), len(want), want[0], text)
	}
}

// resume returns the messages after a durable consumer's checkpoint.
func (l *datedLog) resume() string {
	c := testutil.Value(consumer.Start(l.Context(), consumer.Config{Dir: l.dir, Durable: "reader"}))
	var messages strings.Builder
	for r, err := range c.Records(l.Context()) {
		testutil.Must(l, err)
		messages.WriteString(r.Msg)
	}
	testutil.Must(l, c.Close())
	return messages.String()
}

// exportedRows starts an OTLP receiver, and returns its handler and the rows that it has got.
func exportedRows(t *testing.T) (handler string, rows *testutil.Buffer) {
	rows = new(testutil.Buffer)
	body := regexp.MustCompile(`\x2a[\x05-\x08]\x0a[\x03-\x06](<\d+>)`) // LogRecord.body.string_value
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, m := range body.FindAllSubmatch(testutil.Value(io.ReadAll(testutil.Value(gzip.NewReader(r.Body)))), -1) {
			_, _ = rows.Write(m[1])
		}
		w.Header().Set("Content-Type", "application/x-protobuf")
	}))
	t.Cleanup(receiver.Close)
	return "otlp://" + receiver.Listener.Addr().String() + "/v1/logs", rows
}

// The zones are 25 hours apart, so the newest files have the earlier date, and those between have none.
func TestReadersOrderDatedFilesByNumber(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	l := &datedLog{T: t, dir: t.TempDir()}
	export, exported := exportedRows(t)
	l.job("dated=true&tz=Pacific/Kiritimati", "--handler", export)
	l.expectRows("consumer", l.resume(), l.rows)
	follower := l.start("logs", "--follow", "--tail", "10000")
	awaitFollower := func() {
		harness.Until(t, "the follower", func() bool { return strings.Contains(follower.Stdout(), l.rows[len(l.rows)-1]) })
	}
	awaitFollower()
	l.job("dated=false")
	l.job("dated=true&tz=Pacific/Pago_Pago&compress=zstd", "--handler", export)
	awaitFollower()

	l.expectRows("follower", follower.Stdout(), l.rows)
	l.expectRows("resumed consumer", l.resume(), l.rows[rowsPerJob:])
	l.expectRows("export", exported.String(), l.rows)
	l.expectRows("logs", l.output("logs"), l.rows)
	l.expectRows("logs --job", l.output("logs", "--job", "last"), l.lastRows())
	if got := verdictOfDir(t, l.dir); got != "complete" {
		t.Errorf("got the verdict %q, want complete", got)
	}
}

func TestMissingDatedFileIsNamedByItsGeneration(t *testing.T) {
	t.Parallel()
	l := &datedLog{T: t, dir: t.TempDir()}
	zone := testutil.Value(time.LoadLocation("Pacific/Pago_Pago"))
	before := time.Now()
	l.job("dated=true&tz=" + zone.String())
	remove := func(day time.Time) error {
		return os.Remove(filepath.Join(l.dir, "app.jsonl."+day.In(zone).Format(time.DateOnly)+"_0000001"))
	}
	if remove(before) != nil { // midnight may have passed
		testutil.Must(t, remove(time.Now()))
	}
	reports := map[string]string{"logs": l.output("logs", "--level", "error"), "verify": verdictOfDir(t, l.dir)}
	testutil.Must(t, os.Remove(filepath.Join(l.dir, ".logbraid", "journal")))
	reports["verify without a journal"] = verdictOfDir(t, l.dir)
	for reader, got := range reports {
		if want := "generation 1 of " + filepath.Join(l.dir, "app.jsonl"); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want it to name %s", reader, got, want)
		}
	}
}
