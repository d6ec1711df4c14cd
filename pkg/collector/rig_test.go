package collector

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// rig is a writer without its goroutine: the test takes each step itself.
type rig struct {
	*writer
	t      testing.TB
	logDir string // the log directory
	out    *fakeSource
}

// newRig opens a writer on dir. Files in handlers are below dir: json://DIR/a.jsonl.
func newRig(t testing.TB, dir string, handlers ...string) *rig {
	t.Helper()
	return newRigWith(t, Config{Dir: dir, Handlers: handlers})
}

func newRigWith(t testing.TB, cfg Config) *rig {
	t.Helper()
	cfg.stableAfter = time.Nanosecond
	if cfg.fs == nil {
		cfg.fs = &faultFS{FS: filesystem.OS{}, skipSync: true}
	}
	for i := range cfg.Handlers {
		cfg.Handlers[i] = strings.ReplaceAll(cfg.Handlers[i], "DIR", cfg.Dir)
	}
	p, err := cfg.resolve()
	testutil.Must(t, err)
	w, err := newWriter(context.Background(), p)
	testutil.Must(t, err)
	r := &rig{writer: w, t: t, logDir: cfg.Dir, out: &fakeSource{Direct: source.NewDirect(new(nats.Conn), p.Prefix, w.queue)}}
	w.source = r.out
	t.Cleanup(func() { r.close() })
	return r
}

// close stops the writer as a crash would: nothing more is written.
func (r *rig) close() {
	_ = r.router.close(context.Background())
	_ = r.dir.Close()
}

// enqueue queues a batch as the publisher would send it.
func (r *rig) enqueue(p *publisher, first, last uint64) {
	b, payload := p.batch(first, last)
	r.queue.Push(source.Message{Subject: p.subject, Reply: "reply", Header: header(b), IsBatch: true, Data: payload})
}

// enqueueCompressed is like enqueue, but compresses the batch.
func (r *rig) enqueueCompressed(p *publisher, first, last uint64) {
	b, payload := p.batch(first, last)
	r.queue.Push(compressedMessage(p.subject, b, payload))
}

func compressedMessage(subject string, b wire.Batch, payload []byte) source.Message {
	b.Enc = wire.S2
	return incomingMessage(subject, header(b), compress.EncodeBlock(nil, payload))
}

// incomingMessage returns a message as a source queues it, with a reply subject.
func incomingMessage(subject, head string, payload []byte) source.Message {
	m := source.NewMessage(subject, nats.Header{wire.HeaderName: {head}}, payload)
	m.Reply = "reply"
	return m
}

func (r *rig) enqueueForeign(subject, payload string) {
	r.queue.Push(source.Message{Subject: subject, Data: []byte(payload)})
}

// acks returns the replies sent since the last call.
func (r *rig) acks() []wire.Ack {
	r.t.Helper()
	var acks []wire.Ack
	for _, text := range r.out.take() {
		a, err := wire.ParseAck(text)
		testutil.Must(r.t, err)
		acks = append(acks, a)
	}
	return acks
}

// read returns a file's content, or "" if it does not exist.
func (r *rig) read(name string) string {
	r.t.Helper()
	text, err := os.ReadFile(filepath.Join(r.logDir, name))
	if err != nil && !os.IsNotExist(err) {
		r.t.Fatal(err)
	}
	return string(text)
}

// readAll returns the whole log, rotated files first.
func (r *rig) readAll() string {
	rotated, err := filepath.Glob(filepath.Join(r.logDir, "app.jsonl.0*")) // sorted
	testutil.Must(r.t, err)
	all := ""
	for _, path := range append(rotated, "app.jsonl") {
		all += r.read(filepath.Base(path))
	}
	return all
}

// stats returns what Collector.Stats would.
func (r *rig) stats() Stats {
	s := Stats{Handlers: r.router.stats()}
	r.table.fillStats(&s)
	r.health.fillStats(&s)
	q := r.queue.Stats()
	s.Queued = q.Messages
	s.QueuedBytes = q.Bytes
	s.Discarded = q.RefusedBatches
	s.ForeignLost = q.RefusedForeign
	return s
}

// fakeSource simulates direct delivery, and records the replies for the test.
type fakeSource struct {
	*source.Direct

	mu   sync.Mutex
	sent [][]byte
}

func (f *fakeSource) OnCommit(_ []source.Message, answers []source.Reply) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, a := range answers {
		f.sent = append(f.sent, a.Data)
	}
}

func (f *fakeSource) take() [][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	sent := f.sent
	f.sent = nil
	return sent
}

// newPublisher returns a publisher without a server, for a rig.
func newPublisher(app, worker string) *publisher {
	id := record.Identity{App: app, Worker: worker, Run: wire.NewRunID()}
	return &publisher{id: id, subject: wire.Subject("logs", app, worker)}
}

// text returns the records with the given seqs as a JSON file should hold them.
func (p *publisher) text(seqs ...uint64) string {
	var lines [][]byte
	for _, seq := range seqs {
		lines = append(lines, p.lines[seq-1])
	}
	return string(bytes.Join(lines, nil))
}

// linesOfRun returns the lines of one run.
func linesOfRun(text, run string) string {
	lines := slices.DeleteFunc(strings.SplitAfter(text, "\n"), func(line string) bool {
		t, ok := jsonline.ScanTrailer([]byte(line))
		return !ok || string(t.Run) != run
	})
	return strings.Join(lines, "")
}
