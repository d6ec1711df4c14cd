package publisher_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Drops are reported even if the process is killed before it can report them.
func TestDropsAreReportedAfterKill(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	w := start(t, "shed", dir, b.url())
	var dropped uint64
	if _, err := fmt.Sscan(w.Line(), &dropped); err != nil || dropped == 0 {
		t.Fatalf("got %d dropped records (error %v), want at least 1", dropped, err)
	}
	w.Kill()
	w.Wait()
	c := startCollector(t, b, nil)
	report := drain(t, dir, b)
	_, r := c.onlyRun()
	reportedDrops, records := r.reportedDrops(t)
	if reportedDrops != dropped || r.dropped != dropped || records == 0 || r.last != 5000+uint64(records) || !r.ended || r.lost != 0 || report.Runs[0].Dropped != dropped {
		t.Errorf("want %d drops reported and counted, in an ended run without loss up to seq %v; "+
			"got %d reported in %d records, last %d, dropped %d, lost %d, ended %v; %+v",
			dropped, 5000+records, reportedDrops, records, r.last, r.dropped, r.lost, r.ended, report)
	}
}

func TestCrashOutput(t *testing.T) {
	const msg = "panic: the worker's last words"
	for trace, has := range map[string]string{"single": "goroutine ", "all": "created by"} {
		t.Run(trace, func(t *testing.T) {
			b := startServer(t)
			coll := startCollector(t, b, nil)
			dir := t.TempDir()
			w := start(t, "panic", dir, b.url(), "GOTRACEBACK="+trace)
			run := w.Line()
			if st := w.Wait(); st.ExitCode() != 2 {
				t.Fatalf("the child ended with %v, want exit status 2", st)
			}
			report := drain(t, dir, b)
			if len(report.Runs) != 1 || report.Runs[0].Crash != msg {
				t.Fatalf("drain: got %+v, want 1 run with the crash %q", report, msg)
			}
			id, r := coll.onlyRun()
			rec := parse(t, r.lines[len(r.lines)-1])
			if trial, _ := rec.Int("trial"); trial != 17 {
				t.Errorf("got crash record %s, want the constant field trial=17", rec.Line)
			}
			if id != run || len(r.lines) != 2 || !r.ended || r.lost != 0 || rec.Level != record.Fatal || rec.Msg != msg ||
				rec.Worker != "child" || rec.Seq != 2 ||
				!strings.Contains(rec.Stack, "goroutine ") || !strings.Contains(rec.Stack, has) {
				t.Errorf("got %d lines, the last: %s; want run %v ended without loss in 2 lines, "+
					"the last a fatal %q of child with seq 2 and %q in a goroutine's stack",
					len(r.lines), r.lines[len(r.lines)-1], run, msg, has)
			}
			checkNoFiles(t, dir)
		})
	}
}

// If a drainer sends the crash record and dies before it removes the files, the next one sends the same record under the
// same seq.
func TestCrashRecordIsResentWithSameSeq(t *testing.T) {
	b := startServer(t)
	var mu sync.Mutex
	ignoreEnd := true
	c := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
		mu.Lock()
		defer mu.Unlock()
		if ignoreEnd && batch.End {
			return loseMessage
		}
		return commit
	})
	dir := t.TempDir()
	w := start(t, "panic", dir, b.url())
	w.Line()
	w.Wait()
	d := start(t, "drain", dir, b.url())
	c.await("the end of the run", func() bool { return len(c.batches) > 0 && c.batches[len(c.batches)-1].End })
	d.Kill()
	d.Wait()
	mu.Lock()
	ignoreEnd = false
	mu.Unlock()
	drain(t, dir, b)
	if _, r := c.onlyRun(); len(r.lines) != 2 || !r.ended || r.last != 2 {
		t.Errorf("got %d lines, last %d, ended %v; want 2, 2 and true", len(r.lines), r.last, r.ended)
	}
}

func TestNextPublisherInheritsCrashOutput(t *testing.T) {
	const msg = "panic: after the reload"
	b := startServer(t)
	startCollector(t, b, nil)
	dir := t.TempDir()
	w := start(t, "reload", dir, b.url())
	w.Line()
	w.Wait()
	if report := drain(t, dir, b); len(report.Runs) != 1 || report.Runs[0].Crash != msg {
		t.Errorf("drain: got %+v, want 1 run with the crash %q", report, msg)
	}
	checkNoFiles(t, dir)
}
