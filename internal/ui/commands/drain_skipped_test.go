//go:build unix

package commands

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// copiedRows is how many records leaveOriginalAndCopy logs. They fill several files.
const copiedRows = 300

// leaveOriginalAndCopy leaves the buffer of a killed worker in one directory, and in another a copy that was taken after
// copyAfter records. It returns the paths of their first files.
func leaveOriginalAndCopy(t *testing.T, copyAfter int) (original, copied string) {
	id := record.Identity{App: "etl", Worker: "w1", Run: "4FK7XQ2LMP"}
	original = filepath.Join(t.TempDir(), ring.FileName(id))
	copied = filepath.Join(t.TempDir(), ring.FileName(id))
	r := testutil.Value(ring.Create(original, 64<<10, ring.Owner{Identity: id, SubjectPrefix: wire.DefaultPrefix, UnlimitedBuffer: true}))
	for n := 1; n <= copiedRows; n++ {
		const row = `{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"row %03d","pad":"%1000s"`
		testutil.Value(r.Append(fmt.Appendf(nil, row, n, ""), 100))
		if n == copyAfter {
			testutil.Must(t, os.CopyFS(filepath.Dir(copied), os.DirFS(filepath.Dir(original))))
		}
	}
	testutil.Must(t, r.Close())
	return original, copied
}

// damageRows changes these records in the files of a buffer.
func damageRows(t *testing.T, buffer string, rows ...int) {
	for _, name := range testutil.Value(filepath.Glob(buffer + "*")) {
		data := testutil.Value(os.ReadFile(name))
		for _, n := range rows {
			data = bytes.Replace(data, fmt.Appendf(nil, "row %03d", n), []byte("damaged"), 1)
		}
		testutil.Must(t, os.WriteFile(name, data, 0o600))
	}
}

func drainBuffer(t *testing.T, url, buffer string) (code int, stderr string) {
	code, _, stderr = runProgram(t, t.TempDir(), nil, "drain", "--nats-url", url, filepath.Dir(buffer))
	return code, stderr
}

// rowsIn adds the rows that a file of the log directory has to rows.
func rowsIn(dir, file string, rows map[int]bool) map[int]bool {
	text, _ := os.ReadFile(filepath.Join(dir, "logs", file))
	for n := 1; n <= copiedRows; n++ {
		if bytes.Contains(text, fmt.Appendf(nil, "row %03d", n)) {
			rows[n] = true
		}
	}
	return rows
}

func TestDrainKeepsABufferWithRecordsThatTheLogHasSkipped(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	var manyRows []int // more gaps than the journal lists one by one
	for n := 5; n < copiedRows; n += 10 {
		manyRows = append(manyRows, n)
	}
	for name, tc := range map[string]struct {
		copyAfter int
		damaged   []int
		crash     string
	}{
		"the start is damaged":             {copyAfter: copiedRows, damaged: []int{1, 2}},
		"a middle file is damaged":         {copyAfter: copiedRows, damaged: []int{150}},
		"the end is damaged":               {copyAfter: copiedRows, damaged: []int{copiedRows}},
		"many records are damaged":         {copyAfter: copiedRows, damaged: manyRows},
		"an older copy has logged a death": {copyAfter: 100, crash: sender.DeathMessage},
	} {
		t.Run(name, func(t *testing.T) {
			collector, server, dir := startCollector(t, nil)
			original, copied := leaveOriginalAndCopy(t, tc.copyAfter)
			damageRows(t, copied, tc.damaged...)
			testutil.Must(t, os.WriteFile(sender.CrashPath(copied), []byte(tc.crash), 0o600))
			drainBuffer(t, server.URL, copied)
			collector.Signal(syscall.SIGTERM) // the gaps outlast a restart
			collector.Wait()
			startProgram(t, dir, []string{"LOGBRAID_NATS_URL=" + server.URL})
			for range 2 {
				if code, stderr := drainBuffer(t, server.URL, original); code != 3 || !strings.Contains(stderr, original+" is kept") {
					t.Fatalf("got exit code %d, want 3 and the name of the buffer:\n%s", code, stderr)
				}
			}
			adopter := sender.DrainConfig{Dir: filepath.Dir(original)}
			adopter.NATS.URL = server.URL
			if report, err := sender.Drain(t.Context(), adopter); err != nil || len(report.Runs) > 0 {
				t.Errorf("a master or worker takes the kept buffer again: %+v, %v", report, err)
			}
			rows := rowsIn(dir, "app.jsonl", map[int]bool{})
			if want := copiedRows - max(1, len(tc.damaged)); len(rows) != want {
				t.Errorf("the log has %d rows, want %d", len(rows), want)
			}

			_, newServer, newDir := startCollector(t, nil)
			if code, stderr := drainBuffer(t, newServer.URL, original); code != 0 {
				t.Errorf("the drain into a new log exits with %d:\n%s", code, stderr)
			}
			left := testutil.Value(os.ReadDir(filepath.Dir(original)))
			if rows := rowsIn(newDir, "app.jsonl", rows); len(rows) != copiedRows || len(left) > 0 {
				t.Errorf("both logs together have %d of %d rows, and %v is left", len(rows), copiedRows, left)
			}
		})
	}
}

// A second drain of the same records is what follows a lost acknowledgement, or a killed drainer.
func TestDrainDeletesABufferWhoseRecordsTheLogHas(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		copyAfter int
		crash     string
		hasGap    bool
	}{
		"a whole copy":         {copyAfter: copiedRows},
		"an older copy":        {copyAfter: 100},
		"with the same crash":  {copyAfter: copiedRows, crash: "panic: boom\n"},
		"after an earlier gap": {copyAfter: copiedRows, hasGap: true},
	} {
		t.Run(name, func(t *testing.T) {
			_, server, _ := startCollector(t, nil)
			original, copied := leaveOriginalAndCopy(t, tc.copyAfter)
			for _, buffer := range []string{copied, original} {
				testutil.Must(t, os.WriteFile(sender.CrashPath(buffer), []byte(tc.crash), 0o600))
				if tc.hasGap { // the first records have gone to another log
					r, _, err := ring.OpenLeftover(buffer)
					testutil.Must(t, err)
					r.Release(10)
					r.Checkpoint()
					testutil.Must(t, r.Close())
				}
				code, stderr := drainBuffer(t, server.URL, buffer)
				if left := testutil.Value(os.ReadDir(filepath.Dir(buffer))); code != 0 || len(left) > 0 {
					t.Errorf("got exit code %d and the files %v, want 0 and none:\n%s", code, left, stderr)
				}
			}
		})
	}
}

func TestCollectorSavesSkippedRecordsThatAStreamHasAcknowledged(t *testing.T) {
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
	dir := t.TempDir()
	untilStderr(t, startProgram(t, dir, []string{"LOGBRAID_NATS_URL=" + server.URL, "LOGBRAID_DELIVERY=stream"}), "msg=collecting")
	original, copied := leaveOriginalAndCopy(t, copiedRows)
	damageRows(t, copied, 150)
	drainBuffer(t, server.URL, copied)
	drainBuffer(t, server.URL, original)
	testutil.Until(t, "the skipped row among the rejected messages", func() bool {
		return rowsIn(dir, layout.RejectedLog, map[int]bool{})[150]
	})
	testutil.Until(t, "the error that counts the row", func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "logs", "app.jsonl"))
		return bytes.Contains(text, []byte(`"msg":"`+wire.MsgRejected+`","of_run":"4FK7XQ2LMP","count":1,`))
	})
}

func TestDrainRefusesACopyThatLacksAFile(t *testing.T) {
	t.Parallel()
	_, server, dir := startCollector(t, nil)
	original, copied := leaveOriginalAndCopy(t, copiedRows)
	missing := testutil.Value(filepath.Glob(copied + ".*"))[0]
	testutil.Must(t, os.Remove(missing))
	if code, stderr := drainBuffer(t, server.URL, copied); code != 1 || !strings.Contains(stderr, missing+" is missing") {
		t.Errorf("the copy: got exit code %d, want 1 and the name of the file:\n%s", code, stderr)
	}
	code, stderr := drainBuffer(t, server.URL, original)
	if rows := rowsIn(dir, "app.jsonl", map[int]bool{}); code != 0 || len(rows) != copiedRows {
		t.Errorf("the original: got exit code %d and %d rows, want 0 and %d:\n%s", code, len(rows), copiedRows, stderr)
	}
}
