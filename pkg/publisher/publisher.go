// Package publisher takes what a program logs and delivers it to the one log of many processes, in
// order, each record once. A program that is started several times, as a worker, uses it in place
// of a log file of its own.
//
//	pub, err := publisher.FromEnv() // where the log is, the environment says
//	if err != nil {
//		fmt.Fprintln(os.Stderr, err)
//		os.Exit(2)
//	}
//	defer pub.Close(context.Background()) // waits until everything is delivered
//
//	slog.SetDefault(slog.New(pub.SlogHandler())) // slog, and package log
//	pub.InstallLogrus(logrus.StandardLogger())   // logrus
//
// From here on the program logs as before. zap, zerolog and others write to [Publisher.Writer]. A
// program without a logging library, or one that logs a million records a second, takes
// [Publisher.Logger].
//
// Without a server (no LOGBRAID_NATS_URL) the same program writes its records to standard error.
// The master of package embedded has a server inside, and gives its workers the environment that
// they need.
//
// # Names and levels
//
// A logger has a dotted name: the field "logger" in slog and logrus. Levels go by name, and hold
// for the names below: LOGBRAID_LEVELS=info,etl.load=debug, or [Publisher.SetLevel] at run time.
//
// # What a log call does
//
// It encodes the record, copies it into a buffer of limited size, and returns; a goroutine sends
// the buffer's records until they are acknowledged. A server that is away is no error, and loses
// nothing that the buffer can hold. When the buffer is full, Config.Overflow says whether log calls
// wait or the least severe records are dropped. What is dropped is counted, and the log itself says
// so.
//
// # When the process dies
//
// With a buffer directory (Config.BufferDir; the embedded master gives one) a record is safe once
// its log call has returned: after kill -9, too, the master or the next worker delivers it, and a
// panic anywhere in the program becomes a record with its stack.
//
// # Tests
//
// Package logtest gives a test what was logged as values.
package publisher

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/admin/progress"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

// The way of a record through this package:
//
//	slog.go, logrus.go, logger.go, writer.go  a log call becomes a encode.Line
//	publisher.go  emit takes it
//	overflow.go   it goes into the buffer, waits for room, or is dropped
//	sender.go     one goroutine sends what the buffer holds
//	flush.go      calls that wait until it is acknowledged

// A Publisher is one run: a new one at every start of a process. All methods
// are for concurrent use.
type Publisher struct {
	cfg     Config
	id      record.Identity
	maxLine int // of a record, for Line.Finish

	// Front ends.
	clock  clock
	levels levelSet
	remote remoteLevels
	logrus logrusState
	fields *encode.Prefix // Config.Fields

	console *console // single-process mode; the rest is then nil

	ring    *ring.Ring
	over    *overflow
	flushes flushes
	crash   bool // the runtime writes its last words beside the buffer file

	closed  atomic.Bool
	refused atomic.Uint64
	up      atomic.Bool
	mute    atomic.Bool // an outage has lasted as long as a dying process waits: the next need not wait

	// The goroutine that sends (sender.go).
	sender *sender.Sender
	state  atomic.Int32 // working, idle or pacing
	wake   chan struct{}
	full   int  // bytes in the buffer that make a message worth sending at once
	ended  bool // the collector knows the end of the run; others read it after done

	closing   chan struct{} // Close was called
	abort     chan struct{} // its time is over
	done      chan struct{} // the sender has ended
	finished  chan struct{} // everything has
	closeOnce sync.Once
	abortOnce sync.Once

	leftovers leftovers
}

// New starts a publisher. The connection is made in the background: a server
// that is away is no error, a configuration that cannot work is, with everything
// that is wrong with it.
func New(cfg Config) (*Publisher, error) {
	cfg = cfg.withDefaults()
	if err := cfg.problems().Err(); err != nil {
		return nil, err
	}
	for _, p := range cfg.unknown {
		cfg.Diagnostics.Warn("ignored: " + p.Error())
	}
	levels, err := wire.ParseLevels(cfg.Levels)
	if err != nil {
		return nil, err
	}
	p := &Publisher{
		cfg:      cfg,
		id:       record.Identity{App: cfg.App, Worker: cfg.Worker, Run: wire.NewRun()},
		maxLine:  cfg.MaxRecord,
		wake:     make(chan struct{}, 1),
		closing:  make(chan struct{}),
		abort:    make(chan struct{}),
		done:     make(chan struct{}),
		finished: make(chan struct{}),
	}
	p.levels.set(levels)
	if fields, _ := encode.ParseFields(cfg.Fields); len(fields) > 0 { // they were checked above
		p.fields = encode.NewPrefix(nil, func(l *encode.Line) { l.Attrs(fields) })
	}
	if tail := len(wire.AppendTail(nil, p.id)) + wire.EndLen; tail > encode.TailRoom {
		p.maxLine -= tail - encode.TailRoom
	}
	if !cfg.NATS.Configured() {
		p.console = newConsole(cfg, p.id)
		return p, nil
	}
	if err := p.start(); err != nil {
		return nil, fmt.Errorf("start publisher: %w", err)
	}
	return p, nil
}

// start makes the buffer and the connection, and sets the goroutines going.
func (p *Publisher) start() (err error) {
	if p.ring, err = p.buffer(); err != nil {
		return err
	}
	p.full = min(p.cfg.Batch, p.cfg.Buffer/2)
	p.over = newOverflow(p.ring, p.cfg, p.hurry)
	to := p.target()
	p.remote.p = p
	link, err := sender.Connect(to, natsconn.Hooks{
		Connected:    func(nc *nats.Conn) { p.up.Store(true); p.remote.listen(nc) },
		Disconnected: func(*nats.Conn, error) { p.up.Store(false) },
	})
	if err != nil {
		return errors.Join(err, p.ring.Remove())
	}
	p.sender = link.Sender(p.ring)
	p.sender.Size, p.sender.Timeout = p.cfg.Batch, p.cfg.ackTimeout
	p.sender.Rejected, p.sender.Silent = p.over.rejected, p.silent
	p.crash = p.watchCrash()
	go p.send(link)
	p.leftovers.start(p.cfg, to)
	go p.finish()
	return nil
}

func (p *Publisher) target() sender.Target {
	return sender.Target{
		NATS: p.cfg.NATS, Prefix: p.cfg.Prefix, Stream: p.cfg.Stream,
		BatchCompression: p.cfg.BatchCompression, Diagnostics: p.cfg.Diagnostics,
	}
}

// buffer makes the buffer, in a file if there is a directory for it.
func (p *Publisher) buffer() (*ring.Ring, error) {
	if p.cfg.BufferDir != "" {
		if err := os.MkdirAll(p.cfg.BufferDir, 0o700); err != nil {
			return nil, fmt.Errorf("create buffer directory: %w", err)
		}
		r, err := ring.Create(filepath.Join(p.cfg.BufferDir, ring.FileName(p.id)), p.cfg.Buffer, ring.Owner{Identity: p.id, Prefix: p.cfg.Prefix, Fields: p.cfg.Fields})
		if !errors.Is(err, ring.ErrUnsupported) {
			return r, err
		}
		p.cfg.Diagnostics.Warn("the buffer is in memory and does not survive the process", "error", err)
	}
	return ring.New(p.cfg.Buffer, p.id)
}

// Identity returns who the records say they are from.
func (p *Publisher) Identity() record.Identity { return p.id }

// emit takes a record: the one way in, for all front ends. It frees line. It
// never waits for the network; in a full buffer it waits as Overflow says.
func (p *Publisher) emit(line *encode.Line) {
	if p.cfg.ReplaceAttr != nil {
		line = replacer(p.cfg.ReplaceAttr).record(line)
	}
	switch {
	case p.closed.Load():
		p.refused.Add(1)
	case p.console != nil:
		p.console.write(line.Finish(p.maxLine))
	default:
		body := line.Finish(p.maxLine)
		if err := p.over.put(line.Level(), body); err != nil {
			p.refused.Add(1)
		}
		p.appended()
	}
	line.Free()
}

// submit emits a record of a library that ends the process behind one of level fatal or panic: that
// is delivered first.
func (p *Publisher) submit(line *encode.Line) {
	level := line.Level()
	p.emit(line)
	if level >= record.Fatal {
		p.flushNow()
	}
}

// Close delivers what is in the buffer, tells the collector that the run is over, and ends the publisher.
// It also delivers what dead workers have left in BufferDir, as long as that makes progress. Records that are
// logged after the call are refused and counted, and Flush returns ErrClosed.
//
// If ctx ends before everything is acknowledged, or the collector has rejected a record of this run,
// Close returns an [*UnackedError]. The next publisher with this BufferDir delivers the rest; without a
// BufferDir it is lost. If ctx has no deadline, Close gives up when nothing was acknowledged for
// CloseTimeout: a worker must not outlive its work because the collector is gone. A second call waits for
// the first and returns the same.
//
// Deferred, as in "defer pub.Close(ctx)", it also logs a panic of the function that defers it, with
// its stack, and lets it go on.
func (p *Publisher) Close(ctx context.Context) error {
	if v := recover(); v != nil {
		p.logPanic(v)
		defer panic(v)
	}
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = progress.Context(ctx, p.cfg.CloseTimeout, p.delivered)
		defer cancel()
	}
	p.closeOnce.Do(func() {
		p.closed.Store(true)
		close(p.closing)
		if p.over != nil {
			p.over.close()
		}
	})
	if p.console != nil {
		return nil
	}
	select {
	case <-p.finished:
	case <-ctx.Done():
		p.abortOnce.Do(func() { close(p.abort) })
		timer := time.NewTimer(grace)
		defer timer.Stop()
		select {
		case <-p.finished:
		case <-timer.C:
			p.ring.Seal() // as finish would: the process may end now, and it was closed
		}
	}
	admitted, released := p.ring.Progress()
	return p.unacked(admitted-released, context.Cause(ctx))
}

// finish ends what New began, after the sender: the delivery of leftovers, the crash output, the buffer. Its
// file stays unless the run was ended.
func (p *Publisher) finish() {
	defer close(p.finished)
	<-p.done
	p.leftovers.await(p.abort)
	if p.crash {
		p.unwatchCrash()
	}
	if p.ended {
		p.complain("remove buffer", p.ring.Remove())
	} else {
		p.ring.Seal() // tells whoever drains the file that this was no sudden death
		p.complain("close buffer", p.ring.Close())
	}
}

// delivered grows with each acknowledgement.
func (p *Publisher) delivered() uint64 {
	if p.console != nil {
		return 0
	}
	_, released := p.ring.Progress()
	return released + p.leftovers.progress.Load()
}

func (p *Publisher) complain(what string, err error) {
	if err != nil {
		p.cfg.Diagnostics.Error(what, "error", err)
	}
}

// grace is how long Close waits beyond its deadline for the sender, which ends at once unless it stands
// in a write to a server that does not read.
const grace = 100 * time.Millisecond
