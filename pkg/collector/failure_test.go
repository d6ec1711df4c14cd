package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A failed commit has no effect: nothing is acknowledged, and the table and the files are unchanged. Messages that will not
// be resent are kept, and the writer recovers without help.
func TestFailedCommitRollsBack(t *testing.T) {
	for _, policy := range []string{"never", "1s", "always"} {
		t.Run(policy, func(t *testing.T) {
			fs := newFaultFS()
			diagnostics := &testutil.Buffer{}
			r := newRigWith(t, Config{
				Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl", "file://DIR/app.log"}, FSync: policy, fs: fs,
				Diagnostics: slog.New(slog.NewTextHandler(diagnostics, nil)),
			})
			p := newPublisher("etl", "w1")
			p.log(6, record.Info, "l", "a")
			r.enqueue(p, 1, 2)
			r.enqueueForeign("logs.etl.x", "before")
			r.commitNext()
			r.acks()
			good := r.stats()
			log := r.read("app.jsonl")
			text := r.read("app.log")

			fs.failWith(syscall.ENOSPC)
			r.enqueue(p, 3, 4)
			r.enqueueForeign("logs.etl.x", "in between")
			r.reporter.queueRecord(record.Info, "said in between")
			r.commitNext()
			r.enqueue(p, 3, 6) // the batch may have grown meanwhile
			r.enqueueForeign("logs.etl.x", "later")
			if got := r.acks(); len(got) != 0 {
				t.Fatalf("got answers %+v, want none", got)
			}
			s := r.stats()
			if !strings.Contains(s.Stalled, syscall.ENOSPC.Error()) || s.Totals != good.Totals || s.Foreign != 1 || s.Failures == 0 {
				t.Errorf("got stats %+v, want a stall for ENOSPC, totals %+v, 1 foreign record and some failures",
					s, good.Totals)
			}
			if got := r.read("app.jsonl"); !strings.HasPrefix(got, log) {
				t.Errorf("got file:\n%s\nwant it to begin with what was committed:\n%v", got, log)
			}
			r.retryCommit() // fails again
			if r.acks() != nil || r.stats().Stalled == "" {
				t.Error("resumed on a full disk")
			}

			fs.repair()
			r.retryCommit()
			if got := r.acks(); len(got) != 1 || got[0].Seq != 6 {
				t.Errorf("got answers %+v, want one, for seq 6", got)
			}
			all := r.read("app.jsonl")
			if got := linesOfRun(all, p.id.Run); got != p.text(1, 2, 3, 4, 5, 6) {
				t.Errorf("got file:\n%s\nwant records 1 to 6", got)
			}
			for _, once := range []string{`"before"`, `"in between"`, `"later"`, `"said in between"`, `"could not write the log"`} {
				if n := strings.Count(all, once); n != 1 {
					t.Errorf("%s is in the log %d times, want 1", once, n)
				}
			}
			if lines := strings.Count(r.read("app.log"), "\n"); lines != strings.Count(all, "\n") || !strings.HasPrefix(r.read("app.log"), text) {
				t.Errorf("the text has %d lines, want %v, beginning with the committed text",
					lines, strings.Count(all, "\n"))
			}
			checkSeqs(t, all)
			r.periodicCheck()
			if s := r.stats(); s.Stalled != "" || s.Written != 6 || s.Foreign != 3 {
				t.Errorf("got stats %+v, want no stall, 6 written and 3 foreign", s)
			}
			if got := diagnostics.String(); strings.Count(got, "cannot write the log") != 1 || strings.Count(got, "writing the log again") != 1 {
				t.Errorf("got diagnostics:\n%s\nwant \"cannot write the log\" and \"writing the log again\" once each",
					got)
			}
		})
	}
}

// checkSeqs checks that the seqs of every run in a whole log are 1, 2, 3, ...
func checkSeqs(t *testing.T, text string) {
	t.Helper()
	last := map[string]uint64{}
	for line := range strings.Lines(text) {
		tail, ok := jsonline.ScanTrailer([]byte(line))
		if !ok {
			t.Fatalf("got %q, want a line with a logbraid trailer", line)
		}
		if run := string(tail.Run); tail.Seq != last[run]+1 {
			t.Errorf("run %s (%s/%s): %d after %d, want %v",
				run, tail.App, tail.Worker, tail.Seq, last[run], last[run]+1)
		} else {
			last[run] = tail.Seq
		}
	}
}

// After a kill and a lost journal, a record in any file counts as written, with all earlier ones of its run.
func TestNoFileGetsARecordBeforeTheMainLog(t *testing.T) {
	fs := &faultFS{FS: filesystem.OS{}, skipSync: true}
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/{logger}.jsonl", "json://DIR/app.jsonl"}, fs: fs})
	fs.checkAppend = func(int) error {
		if strings.Contains(r.read("l.jsonl"), "disk slow") && !strings.Contains(r.read("app.jsonl"), "disk slow") {
			t.Error("l.jsonl is ahead of app.jsonl")
		}
		return nil
	}
	p := newPublisher("etl", "w1")
	p.log(1, record.Warn, "l", "disk slow")
	r.enqueue(p, 1, 1)
	r.commitNext()
	fs.checkAppend = nil
	for _, name := range []string{"l.jsonl", "app.jsonl"} {
		if got := linesOfRun(r.read(name), p.id.Run); got != p.text(1) {
			t.Errorf("%s has %q, want the record", name, got)
		}
	}
}

// An error from the periodic file check is handled like a failed commit: the collector stalls, reopens the files and
// continues, even if no records arrive.
func TestRecoversFromPeriodicCheckFailure(t *testing.T) {
	t.Parallel()
	b := startServer(t)
	fs := newFaultFS()
	dir := t.TempDir()
	c := b.start(t, Config{Dir: dir, fs: fs})
	p := b.publisher(t, "etl", "w1")
	p.log(1, record.Info, "l", "a")
	p.send()
	fs.failWith(syscall.EIO)
	testutil.Until(t, "a stall", func() bool { return c.Stats().Stalled != "" })
	fs.repair()
	testutil.Until(t, "the end of the stall", func() bool { return c.Stats().Stalled == "" })
	p.log(1, record.Info, "l", "b")
	p.send()
	closeNow(t, c)
	if got := linesOfRun((&rig{t: t, logDir: dir}).readAll(), p.id.Run); got != p.text(1, 2) {
		t.Errorf("got files:\n%s\nwant records 1 and 2", got)
	}
}

// Close with a deadline reports what it could not write.
func TestCloseOnFullDiskReportsUnwritten(t *testing.T) {
	b := startServer(t)
	fs := newFaultFS()
	dir := t.TempDir()
	c := b.start(t, Config{Dir: dir, fs: fs})
	// The writer exits after Close has timed out. On Windows the directory cannot be removed until then.
	defer testutil.Until(t, "the directory's release", func() bool {
		_, held := filesystem.ReadLockHolder(layout.StatePath(dir, layout.LockFile))
		return !held
	})
	p := b.publisher(t, "etl", "w1")
	p.log(1, record.Info, "l", "a")
	p.send()
	fs.failWith(syscall.ENOSPC)
	for i := range 5 {
		b.publish(t, "logs.etl.x", fmt.Sprint(i))
	}
	testutil.Must(t, natsclient.Flush(b.nc))
	// Wait until the collector has received the messages and failed to commit them. Only then start Close's deadline.
	testutil.Until(t, "a stall", func() bool {
		messages, _ := c.writer.unwrittenCounts()
		return messages == 5 && c.Stats().Stalled != ""
	})
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	err := c.Close(ctx)
	var unwritten *UnwrittenError
	if !errors.As(err, &unwritten) || unwritten.Messages != 5 || unwritten.Foreign != 5 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("close: got %v, want ENOSPC with 5 unwritten messages, all foreign", err)
	}
	if again := c.Close(t.Context()); again != err {
		t.Errorf("the second close: got %v, want %v", again, err)
	}
}
