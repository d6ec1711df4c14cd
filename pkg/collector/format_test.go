package collector

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestZoneAndLayoutReachEachFormat(t *testing.T) {
	var stdout, stderr testutil.Buffer
	offset := formatFunc(func(e *logrus.Entry) ([]byte, error) { return []byte(e.Time.Format("Z07:00")), nil })
	r := newRigWith(t, Config{
		Dir: t.TempDir(), ConsoleOut: &stdout, ConsoleErr: &stderr, Formats: map[string]logrus.Formatter{"own": offset},
		Handlers: []string{
			"json://DIR/app.jsonl?tz=Asia/Tokyo",
			"file://DIR/utc.log", "file://DIR/tokyo.log?tz=Asia/Tokyo",
			"file://DIR/own-utc.log?format=own", "file://DIR/own-tokyo.log?format=own&tz=Asia/Tokyo",
			"file://DIR/by/{logger}.log?tz=Asia/Tokyo&layout={msg}+at+{time}",
			"console://stdout?tz=Asia/Tokyo", "console://stderr?color=always&layout={levelname:8}|{msg}",
		},
	})
	p := newPublisher("etl", "w1")
	p.log(1, record.Warn, "db", "slow")
	r.enqueue(p, 1, 1)
	r.commitNext()
	r.close()
	for _, c := range []struct{ got, want string }{
		{r.read("app.jsonl"), regexp.QuoteMeta(p.text(1))},
		{r.read("utc.log"), `\dZ WARN  db`},
		{r.read("tokyo.log"), `\d\+09:00 WARN  db`},
		{r.read("own-utc.log"), `^Z\n`},
		{r.read("own-tokyo.log"), `^\+09:00\n`},
		{r.read("by/db.log"), `^slow 1 at \S+\+09:00\n$`},
		{stdout.String(), `\d\+09:00 WARN  db`},
		{stderr.String(), `\x1b\[33mWARNING \x1b\[0m\|slow 1\n`},
	} {
		if !regexp.MustCompile(c.want).MatchString(c.got) {
			t.Errorf("got %q, want a match of %s", c.got, c.want)
		}
	}
}

func TestConsoleFoldsRepeatsInItsLayout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out testutil.Buffer
		c := &console{asyncHandler: &asyncHandler{maxQueuedBytes: consoleQueueLimit}, out: &out}
		c.render = newRenderer(handlerurl.Spec{Format: "text", Layout: "{logger} ({level})"}, false, customFormat{})
		c.enableFolding()
		c.start()
		p := newPublisher("etl", "w1")
		p.log(maxShownRepeats+3, record.Warn, "db", "slow")
		batch, lines := p.batch(1, maxShownRepeats+3)
		g := &commitGroup{handlerBatches: make([]handlerBatch, 1)}
		testutil.Must(t, c.asyncHandler.add(g, lines, batch.Count, nil))
		c.onCommit(g)
		time.Sleep(2 * foldWindow)
		testutil.Must(t, c.close(t.Context()))
		want := strings.Repeat("db (WARN)\n", maxShownRepeats) + "-- 3 more like this: db (WARN)\n"
		if out.String() != want {
			t.Errorf("got:\n%swant:\n%s", out.String(), want)
		}
	})
}

func TestRebuildReadsJSONFileWithTornFirstLine(t *testing.T) {
	dir := t.TempDir()
	p := newPublisher("etl", "w1")
	p.log(3, record.Info, "db", "row")
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), []byte(p.text(1, 2)[20:]), 0o600))
	r := newRig(t, dir, "json://DIR/app.jsonl")
	r.enqueue(p, 2, 3)
	r.commitNext()
	if got, want := linesOfRun(r.read("app.jsonl"), p.id.Run), p.text(1, 2, 3)[20:]; got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

// A program may log a line of a log. If the rebuild believed its seq, the run's next records would count as duplicates.
func TestRebuildIgnoresRecordsQuotedInText(t *testing.T) {
	for _, layout := range []string{"{msg}", "{level}+{msg}"} {
		for _, quoted := range []string{
			`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"","msg":"","app":"etl","worker":"w1","run":%q,"seq":99}`,
			`{"seq": 99, "run": %q, "worker": "w1", "app": "etl", "time": "2026-11-21T10:00:00Z"}`,
		} {
			dir := t.TempDir()
			p := newPublisher("etl", "w1")
			p.log(2, record.Info, "db", fmt.Sprintf(quoted, p.id.Run))
			p.lines[0] = bytes.Replace(p.lines[0], []byte("} 1"), []byte("}"), 1) // log has numbered the message
			var log string
			for seq := uint64(1); seq <= 2; seq++ {
				r := newRig(t, dir, "json://DIR/app.jsonl", "file://DIR/db.log?logger=db&layout="+layout)
				r.enqueue(p, seq, seq)
				r.commitNext()
				r.close()
				log = r.read("app.jsonl")
				testutil.Must(t, os.RemoveAll(filepath.Join(dir, ".logbraid")))
			}
			if linesOfRun(log, p.id.Run) != p.text(1, 2) {
				t.Errorf("layout %s: want records 1 and 2, got:\n%s", layout, log)
			}
		}
	}
}
