//go:build unix

package compat

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gofrs/flock"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const rows = 6000

// handlerSets are what a directory is written with, by the file in which the rows are counted.
var handlerSets = map[string]string{
	"app.jsonl": "json://logs/app.jsonl?rotate=256KiB&compress=gzip file://logs/app.log",
	"only.log":  "file://logs/only.log",
}

// filesText is the text of a log's files, the oldest first.
func filesText(path string) string {
	var all bytes.Buffer
	files, _ := checker.Generations(path) // there may be none yet
	for _, name := range files {
		text, _ := os.ReadFile(name) // it may be compressed just now
		if z, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
			text, _ = io.ReadAll(z)
		}
		all.Write(text)
	}
	return all.String()
}

// writeKilledJob has a release's master write a third of the rows, kills it under the second third, and kills its worker when
// the last third is in the buffer file.
func writeKilledJob(t *testing.T, old tree, file string, env []string) (dir string) {
	dir = t.TempDir()
	shell(t, dir, `mkfifo rows; ln -s "$1" collector; echo 'echo $$ >pid; exec ./collector exec -- cat rows >/dev/null 2>&1' >job.sh`, old.command("collector"))
	master := old.start(t, dir, "embedded -- sh job.sh", env...)
	fifo := testutil.Value(os.OpenFile(filepath.Join(dir, "rows"), os.O_RDWR, 0))
	defer fifo.Close()
	_ = fifo.SetWriteDeadline(time.Now().Add(harness.HangTimeout)) // not every system has deadlines for a FIFO
	write := func(first, last int) string {
		for i := first; i <= last; i++ {
			testutil.Value(fmt.Fprintf(fifo, "row %d of the job\n", i))
		}
		return fmt.Sprintf("row %d of", last)
	}
	last := write(1, rows/3)
	harness.Until(t, "the first rows in the log", func() bool { return strings.Contains(filesText(filepath.Join(dir, "logs", file)), last) })
	write(rows/3+1, 2*rows/3)
	master.Signal(syscall.SIGKILL)
	master.Wait()
	write(2*rows/3+1, rows)
	testutil.Value(fmt.Fprintln(fifo, "behind the rows")) // once this is being copied, the last row is accepted
	var buffer string
	harness.Until(t, "the last row in a buffer file", func() bool {
		buffer = strings.TrimSpace(shell(t, dir, `grep -rl 'behind the rows' logs/.logbraid || true`))
		return buffer != ""
	})
	// Since 0.21.0 the buffer belongs to a relay, which outlives exec. The stop keeps exec from reacting to the relay's death.
	owner, _, err := ring.Stat(filepath.Join(dir, buffer))
	testutil.Must(t, err)
	shell(t, dir, `pid=$(cat pid); kill -STOP "$pid" && kill -9 "$1" && { [ "$1" = "$pid" ] || kill -9 "$pid"; }`, strconv.Itoa(owner.PID))
	lock := flock.New(filepath.Join(dir, buffer)) // free when the worker is gone
	testutil.Must(t, errors.Join(lock.Lock(), lock.Close()))
	return dir
}

// storedBreaks starts now on such a directory, and returns what is wrong with the log afterwards.
func storedBreaks(t *testing.T, old, now tree, file, delivery string) (breaks []string) {
	env := []string{"LOGBRAID_APP=job", "LOGBRAID_HANDLERS=" + handlerSets[file], "LOGBRAID_DELIVERY=" + delivery}
	dir := writeKilledJob(t, old, file, env)
	for range 2 { // the second start reads what the first has migrated
		if r := now.run(t, dir, "embedded -- true", env...); r.code != 0 {
			breaks = append(breaks, fmt.Sprintf("the start ends with %d:\n%s%s", r.code, r.stdout, r.stderr))
		}
	}
	log := filesText(filepath.Join(dir, "logs", file))
	found := regexp.MustCompile(`row (\d+) of the job`).FindAllStringSubmatch(log, -1)
	for i, m := range found {
		if m[1] != strconv.Itoa(i+1) {
			breaks = append(breaks, fmt.Sprintf("row %s stands in place %d", m[1], i+1))
			break
		}
	}
	if len(found) != rows {
		breaks = append(breaks, fmt.Sprintf("%d rows of %d", len(found), rows))
	}
	// Since 0.3.0 the killed worker leaves a note that it was a relay, and that is a true finding.
	killedRelay := regexp.MustCompile(`(?m)^unknown: 1 relay killed[^;]*\(job/w1\)\n\z`)
	if r := now.run(t, dir, "collector verify logs"); file == "app.jsonl" && r.code != 0 && !killedRelay.MatchString(r.stdout) {
		breaks = append(breaks, "verify: "+r.stdout+r.stderr)
	}
	return append(breaks, matches(`(?m)^(.*(?:damaged|records lost|run lost).*)$`, log)...)
}

func checkStoredDirectories(t *testing.T, old tree) {
	for file := range handlerSets {
		for _, delivery := range []string{"direct", "stream"} {
			t.Run(file+"/"+delivery, func(t *testing.T) {
				for _, b := range storedBreaks(t, old, current(t), file, delivery) { // stored data has no exceptions
					t.Errorf("broken: %s", b)
				}
			})
		}
	}
}

func TestStoredDirectories(t *testing.T) { eachRelease(t, "", checkStoredDirectories) }

// These commits wrote buffer files of versions 2, 3 and 4 and the first JSON journal, before and between the releases.
func TestFormatsOfUnreleasedCommitsAreRead(t *testing.T) {
	longTest(t)
	for _, commit := range []string{"7c70603", "fd7baf9", "5038e67", "2102552"} {
		t.Run(commit, func(t *testing.T) { checkStoredDirectories(t, buildCommit(t, commit)) })
	}
}

// A release and today's code write one directory in turns, and give the same answers about its jobs.
func TestIndexAgreesWithRelease(t *testing.T) {
	eachRelease(t, "0.5.0", func(t *testing.T, old tree) {
		var timeout time.Duration // this run's, instead of the default of go test; zero is none
		if deadline, ok := t.Deadline(); ok {
			timeout = time.Until(deadline)
		}
		shell(t, "../index", `go test -vet=off -count=1 -timeout "$2" -run FullScan . -histories 2 -release "$1" >&2`,
			old.command("logbraid"), timeout.String())
	})
}
