//go:build unix

package index

import (
	"bytes"
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The files of the other jobs are damaged in a way that only decompression detects.
func TestJobQueryDecompressesOnlyThatJobsFiles(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	h := newHistory(t, 1)
	for range 3 {
		h.sh(`seq 8000 | "$1" run -q --handler 'json://logs/app.jsonl?rotate=400KiB' -- awk '{print "WARNING:etl:" rand()}' >/dev/null`, h.program)
	}
	h.options = "?rotate=4MiB&compress=zstd"
	j := h.start()
	harness.Until(t, "compression", func() bool { return len(h.files("app.jsonl.*[0-9]")) == 0 })
	j.end()

	middle := decode[listedJob](h.ask(h.program, "jobs --json").stdout)[1]
	job := " --job " + strconv.Itoa(middle.Number)
	want := map[string]answer{}
	for _, line := range []string{
		"jobs --json", "logs --json" + job, "logs --json --tail 10" + job, "query count" + job, "errors --json" + job, "fields" + job,
		noErrors + job, "query count --since " + middle.Started + " --until " + middle.Ended,
	} {
		want[line] = h.ask(h.program, line)
	}
	whole := h.ask(h.program, "query count")
	for _, path := range h.files("*.zst") {
		if !bytes.Contains(testutil.Value(readText(path)), []byte(middle.ID)) {
			damageInside(t, path)
		}
	}
	for line, before := range want {
		q := question{line: line}
		if err := q.diff(q.normalize(h.ask(h.program, line)), "before", q.normalize(before)); err != nil || before.code != 0 {
			t.Errorf("%s: exit code %d, %v", line, before.code, err)
		}
	}
	if h.ask(h.program, "query count") == whole {
		t.Error("a scan of the whole log does not detect the damage")
	}
}

// An empty list of errors must not hide records that the job has lost since it was indexed.
func TestDamagedJobIsReportedIncomplete(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]string{
		"zeros":          "dd if=/dev/zero of=logs/app.jsonl.000002 bs=4096 seek=5 count=1 conv=notrunc",
		"a deleted line": "sed 9d logs/app.jsonl.000002 >rest; mv rest logs/app.jsonl.000002",
		"a deleted file": "rm logs/app.jsonl.000002",
	} {
		h := newHistory(t, 1)
		h.sh(`"$1" run -q --handler 'json://logs/app.jsonl?rotate=100KiB' -- seq 3000 >/dev/null; touch -t 202001010000 logs/app.jsonl.*`, h.program)
		if got := h.ask(h.program, "errors --job 1"); got.code != 0 || got.stderr != "" {
			t.Fatalf("before the damage: %+v", got)
		}
		h.sh(damage)
		for _, line := range []string{"errors --job 1", "errors"} {
			got := h.ask(h.program, line)
			oneNote := got.stderr != "" && !strings.Contains(strings.TrimSpace(got.stderr), "\n")
			if !oneNote || !strings.HasPrefix(got.stdout, "none among") || line == "errors" && got.code != mayBeIncomplete {
				t.Errorf("%s, %s: got %+v, want one note and no all-clear", name, line, got)
			}
		}
	}
}

// damageInside keeps a file's size, time and both ends.
func damageInside(t *testing.T, path string) {
	stored, info := testutil.Value(os.ReadFile(path)), testutil.Value(os.Stat(path))
	if len(stored) < 4<<10 { // the index identifies a file by its first 2 KiB, so it would notice
		return
	}
	clear(stored[len(stored)/2:][:256])
	testutil.Must(t, errors.Join(os.WriteFile(path, stored, 0o600), os.Chtimes(path, time.Time{}, info.ModTime())))
}
