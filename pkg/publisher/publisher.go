package publisher

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

// The way of a record through this package:
//
//	slog.go, logrus.go, logger.go, writer.go  a log call becomes a encode.Line
//	publisher.go  accept takes it
//	overflow.go   it goes into the buffer, waits for room, or is dropped
//	sender.go     one goroutine sends what the buffer holds
//	flush.go      calls that wait until it is acknowledged
//	fallback.go   the console takes what cannot be delivered or kept

// A Publisher is one run: a new one at every start of a process. All methods
// are for concurrent use.
type Publisher struct {
	cfg     Config
	id      record.Identity
	maxLine int // of a record, for Line.Finish

	// Front ends.
	clock     clock
	levels    levelSet
	remote    remoteLevels
	logrus    logrusState
	fields    *encode.Prefix // Config.Fields
	constants []slog.Attr    // the same, for lines that are parsed first
	slogSites callSites
	copies    sync.Once // see warnOfCopies

	shared   sharing
	fallback fallback

	console *console // single-process mode; the rest is then nil

	ring    *ring.Ring
	over    *overflow
	flushes flushes
	crash   bool // the runtime writes its last words beside the buffer file

	closed     atomic.Bool
	refused    atomic.Uint64
	up         atomic.Bool
	warned     atomic.Bool // that nobody answers at NATS_URL
	longOutage atomic.Bool // an outage has lasted as long as a dying process waits: the next need not wait

	// The goroutine that sends (sender.go).
	sender *sender.Sender
	state  atomic.Int32 // working, idle, pacing or gathering
	fleet  fleet
	urgent atomic.Bool // an error waits in the buffer
	wake   chan struct{}
	full   int  // bytes in the buffer that make a message worth sending at once
	behind bool // the last message has left records that were due with it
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
	levels, err := units.ParseLevels(cfg.Levels)
	if err != nil {
		return nil, err
	}
	p := &Publisher{
		cfg:      cfg,
		id:       record.Identity{App: cfg.App, Worker: cfg.Worker, Run: wire.InJob(cfg.Job, wire.NewRun())},
		maxLine:  cfg.MaxRecord,
		wake:     make(chan struct{}, 1),
		closing:  make(chan struct{}),
		abort:    make(chan struct{}),
		done:     make(chan struct{}),
		finished: make(chan struct{}),
	}
	p.levels.set(levels)
	if fields, _ := encode.ParseFields(cfg.Fields); len(fields) > 0 { // they were checked above
		p.constants = fields
		p.fields = encode.NewPrefix(nil, func(l *encode.Line) { l.Attrs(fields) })
	}
	if tail := len(wire.AppendTail(nil, p.id)) + wire.EndLen; tail > encode.TailRoom {
		p.maxLine -= tail - encode.TailRoom
	}
	if !cfg.NATS.Configured() {
		p.console = newConsole(cfg, p.id)
		p.fallback.console = p.console
		p.announceStderr()
		return p, nil
	}
	if cfg.Console == os.Stderr {
		cfg.Console = stderr()
	}
	p.fallback.console = newConsole(cfg, p.id)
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
	p.over = newOverflow(p.ring, p.cfg, p.wakeSender)
	to := p.target()
	if p.cfg.Job != "" {
		to.Diagnostics = natsconn.ExpectHandovers(to.Diagnostics)
	}
	p.remote.p = p
	link, ready, err := sender.ConnectWithin(p.cfg.connectWait(), to, natsconn.Hooks{
		Connected:    func(nc *nats.Conn) { p.up.Store(true); p.remote.listen(nc) },
		Disconnected: func(*nats.Conn, error) { p.up.Store(false) },
		Error:        p.connectionError,
	})
	if err != nil {
		return errors.Join(err, p.ring.Remove())
	}
	p.sender = link.Sender(p.ring)
	p.sender.Size, p.sender.Timeout = p.cfg.Batch, p.cfg.ackTimeout
	p.sender.Rejected, p.sender.OnNoAck = p.over.rejected, p.onNoAck
	p.sender.Discarded, p.sender.Alive = p.fallback.writeLine, true
	p.crash = p.watchCrash()
	go p.send(link, ready)
	p.leftovers.start(p.cfg, to, p.closing)
	go p.finish()
	return nil
}

// connectWait is how long New waits for the first attempt to connect. A suspended master accepts the connection and does
// not answer, which must not delay a wrapped command or a job that shares its directory.
func (c *Config) connectWait() time.Duration {
	if c.wrapper || c.Job != "" {
		return 200 * time.Millisecond
	}
	return math.MaxInt64
}

func (p *Publisher) target() sender.Target {
	return sender.Target{
		NATS: p.cfg.NATS, Prefix: p.cfg.Prefix, Stream: p.cfg.Stream,
		BatchCompression: p.cfg.BatchCompression, Diagnostics: p.cfg.Diagnostics,
	}
}

// Identity returns who the records say they are from.
func (p *Publisher) Identity() record.Identity { return p.current().id }

// An origin says what may follow a record.
type origin int

const (
	relayed  origin = iota // nothing: it is another program's output, or our own
	logCall                // os.Exit, if it is an error
	lastCall               // the end of the process
)

// accept takes a record: the one way in, for all front ends. It frees line. In a full buffer it waits as
// Overflow says.
func (p *Publisher) accept(line *encode.Line, from origin) {
	to := p
	if p.closed.Load() || p.console != nil {
		to = p.receiver()
	}
	if to.cfg.ReplaceAttr != nil {
		line = replacer(to.cfg.ReplaceAttr).record(line)
	}
	level, body := line.Level(), line.Finish(to.maxLine)
	for !to.store(level, body, from) {
		next := p.receiver() // a Close has come in between
		if next == to {
			to.refused.Add(1)
			to.fallback.writeUnnumbered(body)
			break
		}
		to = next
	}
	line.Free()
}

// store buffers a record, or drops and counts it. It reports false if the run is over.
func (p *Publisher) store(level record.Level, body []byte, from origin) bool {
	switch {
	case p.closed.Load():
		return false
	case p.console != nil:
		p.console.write(body)
	case p.over.put(level, body) != nil:
		return false
	default:
		if level >= record.Error {
			p.expedite()
		}
		p.appended()
		if level >= record.Fatal && p.over.outage.Load() {
			p.fallback.writeUnnumbered(body) // it may have been dropped
		}
		if from == lastCall {
			p.flushNow()
		} else if from == logCall && p.cfg.ofProcess && p.ring.Path() == "" {
			p.confirm(level, body)
		}
	}
	if level >= record.Error && from != relayed && p.cfg.AfterError != nil {
		p.cfg.AfterError()
	}
	return true
}

// emit takes a record that is no log call of the program. It never waits for the network.
func (p *Publisher) emit(line *encode.Line) { p.accept(line, relayed) }

// submit takes a record of a library that ends the process behind one of level fatal or panic: that
// is delivered first.
func (p *Publisher) submit(line *encode.Line) {
	if line.Level() >= record.Fatal {
		p.accept(line, lastCall)
	} else {
		p.accept(line, logCall)
	}
}
