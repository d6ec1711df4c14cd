package consumer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/query/reader"
	querysource "github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/query/source/directory"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The real writer rotates and deletes a log of the records 1, 2, 3, ..., while readers of every kind fall behind and catch up.
// The model of a reader is the last record that it got: it must report a gap exactly if its next record is not the following one.
func TestReadersReportAGapExactlyIfRetentionDeletedUnreadRecords(t *testing.T) {
	needs.Unix(t, "delete a file that a reader has open")
	first := long.Seed()
	for seed := first; seed < first+uint64(long.Or(4, 200)); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runRetentionModel(t, seed) })
		})
	}
}

func runRetentionModel(t *testing.T, seed uint64) {
	l := &retainedLog{fileLog: newFileLog(t), random: rand.New(rand.NewPCG(seed, 0)), makesBackups: seed%2 == 1}
	l.open()
	defer func() { testutil.Must(t, l.writer.Close()) }()
	l.commit(1)
	readers := []*modelReader{
		{name: "tail", start: startTail},
		{name: "export", start: startExport, resends: true},
		{name: "cursor", start: startCursorReads},
		{name: "resume point", start: startResumedReads},
		{name: "follower", start: startFollower},
		{name: "durable consumer", start: startDurableConsumer},
	}
	for _, r := range readers {
		r.log = l
		r.read = r.start(r)
		r.read()
	}
	for range 25 {
		l.change()
		for _, r := range readers {
			if l.random.IntN(3) > 0 {
				r.read()
			}
		}
	}
	l.commit(1)
	for _, r := range readers {
		for range l.last {
			if r.last < l.last {
				r.read()
			}
		}
		if r.last != l.last {
			t.Errorf("%s: got records up to %d, want up to %d", r.name, r.last, l.last)
		}
	}
}

// Reading on would repeat the older file without a word.
func TestResumingIsRefusedIfOnlyOlderFilesAreLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &retainedLog{fileLog: newFileLog(t), random: rand.New(rand.NewPCG(1, 0))}
		l.open()
		l.commit(3)
		l.commit(1)
		testutil.Must(t, l.writer.Close())
		log := directory.New(testutil.Value(directory.Locate(l.dir)), directory.Options{})
		var req querysource.Request
		out := querysource.Sink{
			Skipped: new(querysource.SkipCounts),
			Show:    func(reader.Result) error { return nil },
			Wait:    func(time.Duration) error { return errEnough },
			Mark:    func(p querysource.Position) error { req.Resume = p; return nil },
		}
		_ = log.Read(t.Context(), req, out)
		testutil.Must(t, os.Remove(l.path))
		if err := log.Read(t.Context(), req, out); !errors.Is(err, querysource.ErrCannotResume) {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}

// A retainedLog is a log directory with its writer.
type retainedLog struct {
	fileLog
	random       *rand.Rand
	makesBackups bool

	writer  *logdir.Dir
	file    *logdir.File
	last    int // the last record that was committed
	backups int
}

func (l *retainedLog) open() {
	l.writer = testutil.Value(logdir.Open(l.t.Context(), l.dir, logdir.Options{Sync: logdir.SyncNever}))
	l.file = testutil.Value(l.writer.OpenFile(layout.DefaultLog, logdir.FileOptions{
		RotateSize:  int64(len(timedLine(100)) * 3),
		RotateEvery: time.Hour,
		MaxAge:      time.Hour,
		KeepFiles:   1 + l.random.IntN(3),
		Dated:       l.random.IntN(4) == 0,
		Compression: testutil.OneOf(l.random, layout.NoCompression, layout.NoCompression, layout.Gzip),
	}))
}

func (l *retainedLog) commit(records int) {
	for range records {
		l.last++
		l.file.Append(timedLine(l.last))
	}
	testutil.Must(l.t, l.writer.Commit(logdir.Commit{}))
	synctest.Wait() // for the deletions
}

func (l *retainedLog) change() {
	switch l.random.IntN(8) {
	case 0: // the log is idle until all of it has expired
		time.Sleep(3 * time.Hour)
		testutil.Must(l.t, l.writer.MaintainAll())
	case 1:
		testutil.Must(l.t, l.writer.Close())
		l.open()
	case 2:
		if text := testutil.ReadFile(l.t, l.path); l.makesBackups && text != "" {
			l.backups++
			testutil.WriteFile(l.t, fmt.Sprintf("%s.2027-01-%02d", l.path, l.backups), text)
		}
	default:
		l.commit(testutil.OneOf(l.random, 1, 1, 2, 3, 5, 9))
	}
	synctest.Wait()
}

// hasDeleted reports whether a record is in none of the writer's own files.
func (l *retainedLog) hasDeleted(n int) bool {
	files := testutil.Value(layout.List(l.path))
	defer layout.CloseFiles(files)
	for _, f := range files {
		if line, _ := f.FirstLine(); line != nil && f.Scheme <= layout.SchemeNative {
			return n < seqOfLine(line)
		}
	}
	return n <= l.last
}

// timedLine returns the nth record. Its time places a backup among the other files.
func timedLine(n int) []byte {
	return bytes.Replace(storedLines("r", n), []byte("000000000Z"), fmt.Appendf(nil, "%09dZ", n), 1)
}

func seqOfLine(line []byte) int { return int(testutil.Value(record.Parse(line)).Seq) }

// A modelReader checks what one reader gets.
type modelReader struct {
	name    string
	start   func(*modelReader) (read func())
	resends bool

	log  *retainedLog
	read func() // reads some or all of the new records
	last int
	gap  string // what was reported since the last record
}

func (r *modelReader) gotGap(note string) {
	r.gap = note
	if !r.log.hasDeleted(r.last + 1) {
		r.log.t.Errorf("%s: got %q after record %d, but the next record is not deleted", r.name, note, r.last)
	}
}

func (r *modelReader) gotRecord(n int) {
	hasBackups := r.log.backups > 0 // after a gap, the reader may get the records in those
	switch {
	case n <= r.last && (r.resends || hasBackups && r.gap != ""):
		return
	case n <= r.last:
		r.log.t.Errorf("%s: got record %d again, after %d", r.name, n, r.last)
		return
	case n > r.last+1 && r.gap == "":
		r.log.t.Errorf("%s: got record %d after %d, want a gap between them", r.name, n, r.last)
	case n == r.last+1 && r.gap != "" && !hasBackups:
		r.log.t.Errorf("%s: got %q between the records %d and %d, want no gap", r.name, r.gap, r.last, n)
	}
	r.last, r.gap = n, ""
}

func (r *modelReader) show(found reader.Result) error {
	if found.Notice != "" {
		r.gotGap(found.Notice)
	} else {
		r.gotRecord(seqOfLine(found.Line))
	}
	return nil
}

// startTail reads as alerts do, and is restarted each time.
func startTail(r *modelReader) func() {
	var cursor layout.Cursor
	return func() {
		tail := follow.NewTail(r.log.path, record.Filter{}, cursor)
		defer tail.Close()
		for range 1 + r.log.random.IntN(12) {
			line, err := tail.Next(r.log.t.Context(), r.log.file.CommittedCursor())
			cursor = tail.Cursor
			if tail.MissedFiles > 0 {
				r.gotGap("missed files")
				tail.MissedFiles = 0
			}
			if err == io.EOF {
				return
			}
			testutil.Must(r.log.t, err)
			r.gotRecord(seqOfLine(line))
		}
	}
}

// startExport exports for two seconds, and is then closed or killed. After a kill, it resends what it has sent in that time.
func startExport(r *modelReader) func() {
	t := r.log.t
	statePath := filepath.Join(t.TempDir(), "state")
	return func() {
		sink := &seqSink{}
		e := export.Start(export.Config{
			Sink: sink, Dir: r.log.dir, File: layout.DefaultLog, StatePath: statePath, Diagnostics: slog.New(slog.DiscardHandler),
			ReportLoss: func(msg string, _ ...any) { sink.loss = msg },
		}, r.log.file.CommittedCursor())
		time.Sleep(2 * time.Second)
		synctest.Wait()
		state := testutil.ReadFile(t, statePath)
		e.Close(t.Context())
		if killed := r.log.random.IntN(3) > 0; killed {
			testutil.WriteFile(t, statePath, state)
		}
		if sink.loss != "" {
			r.gotGap(sink.loss)
		}
		for _, n := range sink.seqs {
			r.gotRecord(n)
		}
	}
}

// A seqSink accepts every record.
type seqSink struct {
	seqs []int
	loss string
}

func (s *seqSink) Send(_ context.Context, lines [][]byte) (export.Result, error) {
	for _, line := range lines {
		s.seqs = append(s.seqs, seqOfLine(line))
	}
	return export.Result{}, nil
}

func (*seqSink) Fit(lines [][]byte) int { return len(lines) }
func (*seqSink) Accepted() string       { return "" }
func (*seqSink) SetAccepted(string)     {}
func (*seqSink) PeerClosed() bool       { return false }
func (*seqSink) Close()                 {}

var errEnough = errors.New("enough was read")

func startCursorReads(r *modelReader) func() {
	req := reader.Request{Committed: true}
	return func() {
		upTo := r.last + 1 + r.log.random.IntN(12)
		err := testutil.Value(reader.Open(r.log.dir)).Read(r.log.t.Context(), req, func(found reader.Result) error {
			_ = r.show(found)
			if found.Notice == "" {
				req.From = found.Cursor
			}
			if r.last >= upTo {
				return errEnough
			}
			return nil
		})
		if !errors.Is(err, errEnough) {
			testutil.Must(r.log.t, err)
		}
	}
}

// startResumedReads follows as a page does for a remote reader, whose connection breaks whenever it has caught up.
func startResumedReads(r *modelReader) func() {
	log := directory.New(testutil.Value(directory.Locate(r.log.dir)), directory.Options{})
	var position querysource.Position
	return func() {
		err := log.Read(r.log.t.Context(), querysource.Request{Resume: position}, querysource.Sink{
			Skipped: new(querysource.SkipCounts),
			Show:    r.show,
			Wait:    func(time.Duration) error { return errEnough },
			Mark:    func(p querysource.Position) error { position = p; return nil },
		})
		if !errors.Is(err, errEnough) {
			r.log.t.Fatalf("%s: got %v, want it to follow", r.name, err)
		}
	}
}

// startFollower follows, and is paused between the reads.
func startFollower(r *modelReader) func() {
	t := r.log.t
	resume, ended := make(chan struct{}), make(chan error)
	go func() {
		<-resume
		ended <- testutil.Value(reader.Open(r.log.dir)).Follow(t.Context(), reader.Request{}, r.show, func() error {
			select {
			case <-resume:
			case <-t.Context().Done():
			}
			return t.Context().Err()
		})
	}()
	t.Cleanup(func() {
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %v, want it to follow until it is canceled", r.name, err)
		}
	})
	return func() {
		resume <- struct{}{}
		time.Sleep(time.Second)
		synctest.Wait()
	}
}

func startDurableConsumer(r *modelReader) func() {
	return func() {
		c := r.log.start(Config{Durable: "d"})
		for rec, err := range c.Records(r.log.t.Context()) {
			if err != nil {
				r.gotGap(err.Error())
			} else {
				r.gotRecord(int(rec.Seq))
			}
		}
		testutil.Must(r.log.t, c.Close())
	}
}
