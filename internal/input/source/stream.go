package source

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/wakeup"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A Stream is the Source of stream delivery: JetStream stores the batches and acknowledges them to the publishers, and the
// collector reads them from its own position. Two goroutines run from Start to Stop:
//
//	run        reads the stream into the queue, from where the last read ended (read.go)
//	purgeLoop  purges the messages that the log files hold (purge.go)
type Stream struct {
	StreamOptions
	nc        *nats.Conn
	js        jetstream.JetStream
	config    jetstream.StreamConfig           // the configuration of the stream that we would create
	queue     *Queue                           // receives the messages, for the writer
	annotate  func(*Message)                   // adds what a partition's handover has shown; nil without partitions
	freeSpace func(dir string) (uint64, error) // returns the free bytes of a directory's disk

	goroutines       goroutineGroup        // run and purgeLoop
	started          bool                  // Start has succeeded; a failover collector calls it again with each takeover
	lookupForbidden  bool                  // DrainAndClose found that our role may not query the stream
	positionConsumer positionConsumerState // the consumer that shows this log's position to other collectors

	// Reading. Owned by run.
	locator         streams.ResumeLocator // finds the cursor's position in the stream
	maxBytesApplied bool                  // this start has set the stream's limit

	// Purging.
	purgeAfterBytes int           // committed bytes that trigger an early purge
	purgeNow        chan struct{} // wakes purgeLoop when purgeAfterBytes is reached
	ageCheckedAt    time.Time     // when purgeLoop last checked the age of retained messages
	holds           purgeHolds    // the messages that readers still need
	stall           stallDetector // when reading and purging last made progress

	mu            sync.Mutex // guards the fields below
	cursor        cursor
	cancelRead    context.CancelFunc // cancels the current read
	unpurgedBytes int                // bytes committed since purgeNow was last signalled

	// What the server last reported. The values are replaced, never modified.
	info          *jetstream.StreamInfo              // the stream's configuration and state; nil before the first reply
	lastConsumers map[string]*jetstream.ConsumerInfo // the stream's consumers, by name
	liveReaders   []LiveReaderStats                  // how far each live reader is behind
	adopted       time.Time                          // the creation time of a stream that is ours because a collector has read it
	replacedAt    time.Time                          // when the stream was last found to have been replaced

	// Current problems, kept for Stats and to report each only once.
	readErr           error  // why the stream cannot be read; nil if it can
	stallErr          error  // why reading, purging or storing makes no progress; nil if all do
	badSettingsReason string // which of the stream's settings could lose records; "" if none
}

// StreamOptions select and configure the stream, and hold the collector's callbacks.
type StreamOptions struct {
	Name            string        // the stream's name
	Prefix          string        // the start of every subject
	Apps            []string      // the apps to receive; empty means all
	MaxBytes        int64         // the size limit of a stream that we create
	Compression     string        // the compression of a stream that we create: "none" or "s2"
	Replicas        int           // the number of replicas of a stream that we create
	DuplicateWindow time.Duration // the duplicate window of a stream that we create; 0: the server's default
	StreamsOnDisk   int           // streams that share Dir's disk, whose free space then caps MaxBytes; 0: no cap
	Domain          string        // the JetStream domain; "": the connected server's
	Retention       Retention     // how much of the committed messages stays for readers
	AbsenceTimeout  time.Duration // how long the stream retains messages for another collector that is gone
	Dir             string        // the log directory
	Failover        bool          // collectors take turns on the stream: see failover.go

	// SyncedPosition returns the position up to which the log files survive a power cut.
	SyncedPosition func() Position
	// RequestSync asks for SyncedPosition to advance soon. It must not block. It may be nil.
	RequestSync func()
	// LogError writes an error record into the log, to warn that records may be missing. Fields are pairs of key and value.
	LogError func(msg string, fields ...any)
	// OnGap is called when messages may have been removed from the stream unread, before later ones are delivered. missed is 0 if
	// their number is unknown. It may be nil.
	OnGap func(missed uint64, reason string)
	// Diagnostics must not be nil.
	Diagnostics *slog.Logger
}

// apiRoot is the prefix of the JetStream API's subjects in every domain.
const apiRoot = "$JS."

// requestTimeout is how long to wait for the server's reply.
const requestTimeout = 5 * time.Second

// NewStream returns a source that reads a stream.
func NewStream(nc *nats.Conn, o StreamOptions, q *Queue) (*Stream, error) {
	js, err := streams.Client(nc, o.Domain)
	if err != nil {
		return nil, fmt.Errorf("use JetStream: %w", err)
	}
	positionState, err := loadPositionConsumerState(o.Dir)
	if err != nil {
		return nil, err
	}
	if o.RequestSync == nil {
		o.RequestSync = func() {}
	}
	if o.OnGap == nil {
		o.OnGap = func(uint64, string) {}
	}
	return &Stream{
		StreamOptions:    o,
		nc:               nc,
		js:               js,
		config:           o.config(),
		queue:            q,
		freeSpace:        filesystem.FreeSpace,
		positionConsumer: positionState,
		purgeAfterBytes:  purgeAfterBytes,
		purgeNow:         make(chan struct{}, 1),
	}, nil
}

// Start implements Source.
func (s *Stream) Start(ctx context.Context, at Position) error {
	if !s.started { // otherwise the cursor has kept its position
		if err := s.prepare(ctx, at); err != nil {
			return err
		}
		s.started = true
	}
	s.goroutines.start(s.run, s.purgeLoop)
	return nil
}

// prepare checks the server, opens the stream, and sets the cursor for the first read.
func (s *Stream) prepare(ctx context.Context, at Position) error {
	err := s.retryStartStep(ctx, func(ctx context.Context) (err error) {
		if err := s.checkServer(ctx); err != nil {
			return err
		}
		at, err = s.checkPreviousStream(ctx, at)
		return err
	})
	if err != nil {
		return err
	}
	s.startCursorAt(at)
	if err := s.open(ctx); err != nil {
		return err
	}
	if err := s.markUndrained(); err != nil {
		return fmt.Errorf("record that the log has a stream: %w", err)
	}
	if limit := s.info.Config.ConsumerLimits.InactiveThreshold; limit > 0 {
		s.Diagnostics.Warn(
			"the stream's inactive_threshold deletes the position of a durable consumer or standby collector that is away for longer",
			"stream", s.Name, "inactive_threshold", limit)
	}
	// Record the identity of an unused stream, so that findResumeSeq notices if it is deleted before we read the first message.
	if at.Stream == "" && s.info.State.LastSeq == 0 {
		s.startCursorAt(Position{Stream: s.Name, Created: s.info.Created})
	}
	return nil
}

// open waits until the stream exists with the right settings, and writes our position.
func (s *Stream) open(ctx context.Context) error {
	return s.retryStartStep(ctx, func(ctx context.Context) error {
		info, err := s.ensureStream(ctx)
		if err != nil {
			return err
		}
		return s.savePositionConsumer(ctx, s.syncedPosition(info).Seq)
	})
}

// retryStartStep retries a step until the server is ready for it. Meanwhile Stats shows the step's last error.
func (s *Stream) retryStartStep(ctx context.Context, step func(context.Context) error) error {
	err := retryUntilReady(ctx, s.nc, apiRoot, func(ctx context.Context) error {
		err := step(ctx)
		s.setReadErr(err)
		return err
	})
	if err != nil {
		return fmt.Errorf("use stream %s: %w", s.Name, err)
	}
	return nil
}

// markUndrained records that the stream may hold records for this log, until markDrained is called.
func (s *Stream) markUndrained() error {
	marker, err := filesystem.OpenFile(s.positionConsumer.undrainedMarkerPath, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return marker.Close()
}

// apiSubject returns the subject of a JetStream API request.
func (s *Stream) apiSubject(request string) string {
	if s.Domain != "" {
		return "$JS." + s.Domain + ".API." + request
	}
	return "$JS.API." + request
}

// OnCommit implements Source.
func (s *Stream) OnCommit(messages []Message, _ []Reply) {
	if len(messages) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := &messages[len(messages)-1]; last.generation == s.cursor.generation {
		s.cursor.committed = last.Position
	}
	for i := range messages {
		s.unpurgedBytes += len(messages[i].Data)
	}
	if s.unpurgedBytes >= s.purgeThresholdLocked() {
		s.unpurgedBytes = 0
		wakeup.Send(s.purgeNow)
	}
}

// Rewind implements Source.
func (s *Stream) Rewind(_ []Message, at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursor.jumpTo(cmp.Or(at, s.cursor.start)) // a new log has no position before its first commit
	s.cursor.verified = false
	s.queue.clear()
	if s.cancelRead != nil {
		s.cancelRead()
	}
}

// Stop implements Source.
func (s *Stream) Stop(context.Context) error {
	s.goroutines.stop()
	return nil
}

// FlushReplies implements Source. It has nothing to do, because the server acknowledges the batches.
func (s *Stream) FlushReplies(context.Context) error { return nil }

// setReadErr records why the stream cannot be read, or nil if it can, and logs each change.
func (s *Stream) setReadErr(err error) {
	err = natsconn.ExplainDisconnected(err)
	s.mu.Lock()
	before := s.readErr
	s.readErr = err
	s.mu.Unlock()
	newError := err != nil && (before == nil || before.Error() != err.Error())
	switch {
	case newError && s.nc.IsConnected(): // connection errors are logged elsewhere
		s.Diagnostics.Warn("cannot read the stream", "stream", s.Name, "error", err)
	case err == nil && before != nil:
		s.Diagnostics.Info("reading the stream", "stream", s.Name)
	}
}
