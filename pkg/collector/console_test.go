package collector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// blockedWriter is a console whose writes block until it is released.
type blockedWriter struct {
	testutil.Buffer
	released chan struct{}
	once     sync.Once
}

func (s *blockedWriter) Write(p []byte) (int, error) {
	<-s.released
	return s.Buffer.Write(p)
}

func (s *blockedWriter) release() { s.once.Do(func() { close(s.released) }) }

// A blocked console does not delay the files, uses bounded memory, and reports how many lines it skipped, at the position of
// the gap.
func TestBlockedConsoleDoesNotDelayFiles(t *testing.T) {
	t.Parallel()
	out := &blockedWriter{released: make(chan struct{})}
	defer out.release()
	r := newRigWith(t, Config{
		Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl", "console://stdout"}, ConsoleOut: out,
	})
	p := newPublisher("etl", "w1")
	const batches, each = 40, 10
	p.log(batches*each, record.Info, "l", strings.Repeat("m", 64<<10))
	for i := range uint64(batches) {
		r.enqueue(p, i*each+1, (i+1)*each)
		r.commitNext()
	}
	if got := r.acks(); len(got) != batches || got[batches-1].Seq != batches*each {
		t.Fatalf("got %d answers, want %v, the last for seq %v", len(got), batches, batches*each)
	}
	c := r.router.handlers[1].(*console)
	c.mu.Lock()
	if c.queuedBytes > consoleQueueLimit {
		t.Errorf("got %d queued bytes, want at most %v", c.queuedBytes, consoleQueueLimit)
	}
	c.mu.Unlock()
	skipped := r.stats().Handlers[1].Skipped
	if skipped == 0 || skipped == batches*each {
		t.Errorf("got %d skipped, want some but not all of %v", skipped, batches*each)
	}
	// Closing a blocked console ends at the deadline.
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := r.router.close(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("close: got %v, want context.DeadlineExceeded", err)
	}

	out.release()
	testutil.Must(t, r.router.close(t.Context()))
	shown, reported := 0, 0
	for line := range strings.Lines(out.String()) {
		var n int
		if _, err := fmt.Sscanf(line, "-- %d lines left out", &n); err == nil {
			reported += n
		} else if strings.Contains(line, "INFO  l[w1] m") && len(line) > 64<<10 {
			shown++
		} else {
			t.Fatalf("got %.100q, want a whole record or a count of lines left out", line)
		}
	}
	if uint64(reported) != skipped || shown+reported != batches*each {
		t.Errorf("got %d shown and %d reported as skipped, want %d reported and %v in all",
			shown, reported, skipped, batches*each)
	}
	if s := r.stats().Handlers[1]; s.Records != uint64(shown) {
		t.Errorf("got stats %+v, want %v records", s, shown)
	}
}

// shortWriter accepts a few bytes at a time, and then fails like a full non-blocking pipe.
type shortWriter struct{ testutil.Buffer }

func (s *shortWriter) Write(p []byte) (int, error) {
	n, _ := s.Buffer.Write(p[:min(100, len(p))])
	return n, &os.PathError{Op: "write", Path: "|1", Err: syscall.EAGAIN}
}

func TestConsoleHandlesShortWrites(t *testing.T) {
	out := &shortWriter{}
	text := strings.Repeat("a line of some length\n", 50)
	if err := writeAll(out, []byte(text)); err != nil || out.String() != text {
		t.Errorf("got error %v and output %q, want no error and %q", err, out.String(), text)
	}
}

// failingWriter fails in the middle of its second line.
type failingWriter struct {
	testutil.Buffer
	n int
}

func (b *failingWriter) Write(p []byte) (int, error) {
	if b.n++; b.n == 2 {
		n, _ := b.Buffer.Write(p[:len(p)/2])
		return n, syscall.EIO
	}
	return b.Buffer.Write(p)
}

func TestConsoleRecoversFromWriteError(t *testing.T) {
	out := &failingWriter{}
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl", "console://stderr"}, ConsoleErr: out})
	p := newPublisher("etl", "w1")
	p.log(3, record.Info, "l", "m")
	c := r.router.handlers[1].(*console)
	for i := uint64(1); i <= 3; i++ {
		r.enqueue(p, i, i)
		r.commitNext()
		for delivered := false; !delivered; { // one write each
			runtime.Gosched()
			c.mu.Lock()
			delivered = len(c.queue) == 0 && c.queuedBytes == 0
			c.mu.Unlock()
		}
	}
	testutil.Must(t, r.router.close(t.Context()))
	lines := strings.Split(out.String(), "\n")
	if len(lines) != 4 || !strings.HasSuffix(lines[0], "m 1") || !strings.HasSuffix(lines[2], "m 3") {
		t.Errorf(`got %q, want three lines, from "m 1" to "m 3"`, lines)
	}
	if s := r.stats(); s.Handlers[1].Errors != 1 || len(r.acks()) != 3 {
		t.Errorf("got stats %+v, want 1 error of the second handler and 3 answers", s)
	}
}

func TestConsoleFormatsAndColors(t *testing.T) {
	p := newPublisher("etl", "w1")
	p.log(1, record.Warn, "l", "m\x1b[2J")
	show := func(url string, cfg Config) string {
		out := &testutil.Buffer{}
		cfg.Dir, cfg.Handlers, cfg.ConsoleErr = t.TempDir(), []string{url}, out
		r := newRigWith(t, cfg)
		r.enqueue(p, 1, 1)
		r.commitNext()
		testutil.Must(t, r.router.close(t.Context()))
		return out.String()
	}
	plain := show("console://stderr", Config{})
	if !strings.Contains(plain, "WARN  l[w1] m") || strings.Contains(plain, "\x1b") {
		t.Errorf(`not a terminal: got %q, want "WARN l[w1] m" without escape sequences`, plain)
	}
	notTerminal, err := os.CreateTemp(t.TempDir(), "")
	testutil.Must(t, err)
	defer notTerminal.Close()
	if useColor("auto", notTerminal, false) || useColor("never", os.Stderr, false) {
		t.Error("coloured for a file, or against the user's will")
	}
	if got := show("console://stderr?color=never", Config{}); got != plain {
		t.Errorf("never: got %q, want %q", got, plain)
	}
	if got := show("console://stderr?color=always", Config{NoColor: true}); !strings.Contains(got, "\x1b[") || strings.Contains(got, "\x1b[2J") {
		t.Errorf("always: got %q, want colors, but not the message's own escape sequence", got)
	}
	if got := show("console://stderr?format=json", Config{}); got != p.text(1) {
		t.Errorf("json: got %q, want %q", got, p.text(1))
	}
	formats := map[string]logrus.Formatter{"lf": &logrus.TextFormatter{DisableColors: true}}
	if got := show("console://stderr?format=lf", Config{Formats: formats}); !strings.Contains(got, `level=warning msg="m\x1b[2J 1" app=etl`) {
		t.Errorf("a formatter: got %q, want it to contain %q", got, `level=warning msg="m\x1b[2J 1" app=etl`)
	}
	if got := show("console://stderr?level=error", Config{}); got != "" {
		t.Errorf("filtered: got %q, want no output", got)
	}
}

func newConsoleOnlyRig(t *testing.T, options string, out io.Writer) *rig {
	return newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"console://stdout" + options}, ConsoleOut: out, ConsoleErr: io.Discard})
}

func TestOnlyConsolePrintsAGroupLargerThanItsQueue(t *testing.T) {
	t.Parallel()
	out := &testutil.Buffer{}
	r := newConsoleOnlyRig(t, "?layout={msg}{msg}{msg}", out)
	p := newPublisher("etl", "w1")
	const batches, each = 10, 10
	p.log(batches*each, record.Info, "l", strings.Repeat("m", 64<<10))
	for i := range uint64(batches) {
		r.enqueue(p, i*each+1, (i+1)*each)
	}
	r.commitNext()
	if shown, acks := strings.Count(out.String(), "\n"), len(r.acks()); shown != batches*each || acks != batches {
		t.Errorf("got %d records and %d answers after the commit, want %d and %d", shown, acks, batches*each, batches)
	}
}

// A record that was not printed is neither acknowledged nor taken for a duplicate when it is resent.
func TestOnlyConsoleThatIsBlockedLeavesRecordsToTheNextStart(t *testing.T) {
	blocked := &blockedWriter{released: make(chan struct{})}
	defer blocked.release()
	cfg := Config{Dir: t.TempDir(), Handlers: []string{"console://stdout"}, ConsoleOut: blocked, ConsoleErr: io.Discard}
	r := newRigWith(t, cfg)
	aborted, abort := context.WithCancel(t.Context())
	abort()
	r.abortCtx = aborted
	p := newPublisher("etl", "w1")
	p.log(3, record.Info, "l", "m")
	r.enqueue(p, 1, 3)
	r.commitNext()
	if acks := r.acks(); len(acks) > 0 {
		t.Errorf("got the answers %v, want none", acks)
	}
	blocked.release()
	r.close()

	out := &testutil.Buffer{}
	cfg.ConsoleOut = out
	r = newRigWith(t, cfg)
	r.enqueue(p, 1, 3)
	r.commitNext()
	if got := strings.Count(out.String(), "l[w1] m"); got != 3 {
		t.Errorf("got %d records after the restart, want 3:\n%s", got, out)
	}
}

type erringWriter struct{ err error }

func (w erringWriter) Write([]byte) (int, error) { return 0, w.err }

func TestOnlyConsoleStallsOnAWriteErrorUnlessAJobsReaderHasLeft(t *testing.T) {
	for _, tt := range []struct {
		err      error
		ofJob    bool
		wantAcks int
	}{{syscall.ENOSPC, true, 0}, {syscall.EPIPE, true, 1}, {syscall.EPIPE, false, 0}} {
		cfg := Config{Dir: t.TempDir(), Handlers: []string{"console://stdout"}, ConsoleOut: erringWriter{tt.err}, ConsoleErr: io.Discard}
		cfg.options().ConsoleReaderMayLeave = tt.ofJob
		r := newRigWith(t, cfg)
		p := newPublisher("etl", "w1")
		p.log(1, record.Info, "l", "m")
		r.enqueue(p, 1, 1)
		r.commitNext()
		_, stalled := r.health.currentStall()
		if acks := len(r.acks()); acks != tt.wantAcks || errors.Is(stalled, tt.err) != (tt.wantAcks == 0) {
			t.Errorf("%+v: got %d answers and the stall %v", tt, acks, stalled)
		}
	}
}
