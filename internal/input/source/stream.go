package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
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
	nc       *nats.Conn
	js       jetstream.JetStream
	config   jetstream.StreamConfig // of the stream that we would create
	queue    *Queue
	annotate func(*Message) // nil without partitions

	purgeAfterBytes  int           // committed bytes that trigger an early purge
	purgeNow         chan struct{} // wakes purgeLoop when purgeAfterBytes is reached
	goroutines       goroutineGroup
	ageCheckedAt     time.Time // when purgeLoop last checked the age of retained messages
	positionConsumer positionConsumerState
	holds            purgeHolds
	stall            stallDetector
	lookupForbidden  bool // DrainAndClose found that our role may not query the stream

	freeSpace func(dir string) (uint64, error)
	started   bool // Start has succeeded; a failover collector calls it again with each takeover

	// Owned by run.
	locator         streams.ResumeLocator
	maxBytesApplied bool // this start has set the stream's limit

	mu sync.Mutex
	// generation is a generation counter. It increases when the position jumps: the writer rolled back, or the stream was
	// replaced. Each message carries the generation in which it was read.
	generation        int
	startPos          Position           // the position at the start
	readPos           Position           // of the last message in the queue, or before it
	committedPos      Position           // of the last message committed
	purgedTail        seqRange           // the newest messages, if they were purged unread; committedPos never gets past them
	lastOpened        time.Time          // the creation time of the stream that reportAdoption last saw
	replacedAt        time.Time          // when the stream was last found to have been replaced
	positionVerified  bool               // readPos and committedPos are known to refer to the current stream
	afterFailoverSkip bool               // the next message follows those of a partner
	cancelRead        context.CancelFunc // cancels the current read
	unpurgedBytes     int                // committed since the last token
	info              *jetstream.StreamInfo
	readErr           error                              // why the stream cannot be read now
	lastConsumers     map[string]*jetstream.ConsumerInfo // the last result of consumers; replaced, never modified
	liveReaders       []LiveReaderStats                  // likewise replaced, never modified
	stallErr          error                              // see checkProgress
	badSettingsReason string                             // the last reason that reportBadSettings saw
}

// A seqRange is the seqs greater than after, up to and including last.
type seqRange struct{ after, last uint64 }

// StreamOptions select and configure the stream, and hold the collector's callbacks.
type StreamOptions struct {
	Name, Prefix    string
	Apps            []string      // the apps to receive; empty means all
	MaxBytes        int64         // of a stream that we create
	Compression     string        // likewise: "none" or "s2"
	Replicas        int           // likewise
	DuplicateWindow time.Duration // likewise; 0: the server's default
	StreamsOnDisk   int           // streams that share Dir's disk, whose free space then caps MaxBytes; 0: no cap
	Domain          string        // of JetStream; "": the connected server's
	Retention       Retention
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

// StreamStats describes the stream. Values from the server are about a second old.
type StreamStats struct {
	Name      string
	Created   time.Time
	Committed uint64 // seq up to which the log holds everything
	Last      uint64 // seq of the stream's last message

	Pending      uint64 // messages not in the log yet; an upper bound if the stream has other subjects too
	PendingBytes uint64 // an estimate
	Messages     uint64 // in the stream, including those retained for readers
	Bytes        uint64
	MaxBytes     uint64 // the size limit; 0 if the stream has none

	Room    uint64 // bytes left; 0 without a limit
	Trouble string // why the stream cannot be read; "" if it can

	Consumers   []ConsumerStats
	LiveReaders []LiveReaderStats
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
		positionConsumer: positionState,
		StreamOptions:    o, nc: nc, js: js, config: o.config(), queue: q,
		purgeAfterBytes: purgeAfterBytes, purgeNow: make(chan struct{}, 1), freeSpace: filesystem.FreeSpace,
	}, nil
}

// Start implements Source.
func (s *Stream) Start(ctx context.Context, at Position) error {
	if s.started { // the stream has kept its position
		s.goroutines.start(s.run, s.purgeLoop)
		return nil
	}
	err := retryUntilReady(ctx, s.nc, apiRoot, func(ctx context.Context) (err error) {
		err = s.checkServer(ctx)
		if err == nil {
			at, err = s.checkPreviousStream(ctx, at)
		}
		s.setReadErr(err)
		return err
	})
	if err != nil {
		return fmt.Errorf("use stream %s: %w", s.Name, err)
	}
	s.resetPositions(at)
	if err := s.open(ctx); err != nil {
		return err
	}
	used, err := filesystem.OpenFile(s.positionConsumer.undrainedMarkerPath, os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = used.Close()
	}
	if err != nil {
		return fmt.Errorf("record that the log has a stream: %w", err)
	}
	if limit := s.info.Config.ConsumerLimits.InactiveThreshold; limit > 0 {
		s.Diagnostics.Warn(
			"the stream's inactive_threshold deletes the position of a durable consumer or standby collector that is away for longer",
			"stream", s.Name, "inactive_threshold", limit)
	}
	// Record the identity of an unused stream, so that findResumeSeq notices if it is deleted before we read the first message.
	if at.Stream == "" && s.info.State.LastSeq == 0 {
		s.resetPositions(Position{Stream: s.Name, Created: s.info.Created})
	}
	s.started = true
	s.goroutines.start(s.run, s.purgeLoop)
	return nil
}

func (s *Stream) resetPositions(at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.startPos = at
	s.readPos = at
	s.committedPos = at
}

// open waits until the stream exists with the right settings, and writes our position.
func (s *Stream) open(ctx context.Context) error {
	err := retryUntilReady(ctx, s.nc, apiRoot, func(ctx context.Context) error {
		info, err := s.ensureStream(ctx)
		if err == nil {
			s.reportAdoption(ctx, info)
			err = s.savePositionConsumer(ctx, s.syncedPosition(info).Seq)
		}
		s.setReadErr(err)
		return err
	})
	if err != nil {
		return fmt.Errorf("use stream %s: %w", s.Name, err)
	}
	return nil
}

// ensureStream looks up the stream, creates it if it is missing, and refuses settings that could lose records.
func (s *Stream) ensureStream(ctx context.Context) (*jetstream.StreamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	want := s.config
	st, err := s.js.Stream(ctx, s.Name)
	if err == nil {
		want.MaxBytes = s.maxBytesFor(st.CachedInfo())
	} else if errors.Is(err, jetstream.ErrStreamNotFound) {
		want.MaxBytes = s.maxBytesFor(nil)
		st, err = s.applyConfig(ctx, want, s.create)
		if err == nil {
			s.Diagnostics.Info("created the stream", "stream", s.Name, "subjects", want.Subjects, "max_bytes", want.MaxBytes)
		}
	}
	var usage streamUsage
	if err == nil {
		// If the prefix or the apps have changed, our stream gets the new subjects. Its backlog is still read.
		if c := st.CachedInfo().Config; streams.IsPartitioned(c) && s.annotate != nil {
			usage.readByThisLog = true // its name is claimed
		} else if createdByCollector(c) && !isClosed(c) && !slices.Equal(c.Subjects, s.config.Subjects) {
			usage, err = s.fetchUsage(ctx)
			if usage.readByThisLog {
				err = errors.Join(err, usage.busyErr)
			}
		}
	}
	if err == nil {
		if c, changed := s.applySettings(st.CachedInfo().Config, want, usage.readByThisLog); changed {
			st, err = s.updateConfig(ctx, st.CachedInfo(), c)
		}
	}
	if err != nil {
		return nil, withRemedy(err, want)
	}
	s.maxBytesApplied = true
	info := st.CachedInfo()
	s.mu.Lock()
	s.info = info
	s.mu.Unlock()
	return info, s.checkLosslessSettings(info.Config, s.config)
}

// create creates a stream. If the new stream already has messages, it was created over the directory of a stream whose meta
// files the server could not read. The server keeps those files, and would lose the stream again at each start. An update
// rewrites them.
func (s *Stream) create(ctx context.Context, c jetstream.StreamConfig) (jetstream.Stream, error) {
	st, err := s.js.CreateStream(ctx, c)
	if err == nil && st.CachedInfo().State.LastSeq > 0 {
		if _, err := s.js.UpdateStream(ctx, st.CachedInfo().Config); err != nil {
			s.Diagnostics.Warn("cannot rewrite the stream's meta files", "stream", c.Name, "error", err)
		}
	}
	return st, err
}

// applyConfig creates or updates the stream. If the server allows only a shorter duplicate window than ours, its limit applies.
func (s *Stream) applyConfig(
	ctx context.Context,
	c jetstream.StreamConfig,
	call func(context.Context, jetstream.StreamConfig) (jetstream.Stream, error),
) (jetstream.Stream, error) {
	st, err := call(ctx, c)
	if apiCode(err) != 0 && strings.Contains(err.Error(), "duplicates window") {
		c.Duplicates = 0
		return call(ctx, c)
	}
	return st, err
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
	if last := &messages[len(messages)-1]; last.generation == s.generation {
		s.committedPos = last.Position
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
	s.generation++
	at = cmp.Or(at, s.startPos) // a new log has no position before its first commit
	s.readPos = at
	s.committedPos = at
	s.positionVerified = false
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

// CatchUp implements Source.
func (s *Stream) CatchUp(ctx context.Context) error {
	var end *jetstream.StreamInfo // the stream's state when the current read began
	lookedUpAt := time.Now()
	for generation := -1; ; {
		s.mu.Lock()
		committed := s.committedPos
		located := s.positionVerified
		current := s.generation
		if committed.Seq == s.purgedTail.after {
			committed.Seq = s.purgedTail.last
		}
		s.mu.Unlock()
		if end == nil || generation != current {
			generation = current
			end = nil
			if st, err := s.js.Stream(ctx, s.Name); err == nil {
				end = st.CachedInfo()
			}
		}
		if end != nil && located && isAtEnd(committed, end) {
			return nil
		}
		if end != nil && time.Since(lookedUpAt) >= tailLookupEvery {
			if s.onlyOtherSubjectsRemain(ctx) {
				return nil
			}
			lookedUpAt = time.Now()
		}
		if !backoff.Wait(ctx, 5*time.Millisecond) {
			return fmt.Errorf("read stream %s to its end: %w", s.Name, ctx.Err())
		}
	}
}

// tailLookupEvery limits CatchUp's lookups, each of which creates a consumer.
const tailLookupEvery = 100 * time.Millisecond

// onlyOtherSubjectsRemain reports whether all our messages are committed, in a stream that has other subjects too.
func (s *Stream) onlyOtherSubjectsRemain(ctx context.Context) bool {
	s.mu.Lock()
	seq := s.committedPos.Seq
	generation := s.generation
	idle := s.positionVerified && s.readPos.Seq == seq
	s.mu.Unlock()
	if !idle || s.subjectFilter() == "" || !s.nothingAfter(ctx, seq) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.positionVerified && s.generation == generation // otherwise seq may belong to an earlier stream
}

// isAtEnd reports whether the stream that info describes has no message after the position.
func isAtEnd(at Position, info *jetstream.StreamInfo) bool {
	return info.State.Msgs == 0 || info.State.LastSeq <= at.Seq && info.Created.Equal(at.Created)
}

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

// reportBadSettings reports, once, that the stream was changed to settings that could lose records. Reading continues.
func (s *Stream) reportBadSettings(err error) {
	reason := ""
	var refused *RefusedError
	if errors.As(err, &refused) {
		reason = refused.Reason
	}
	s.mu.Lock()
	known := s.badSettingsReason == reason
	s.badSettingsReason = reason
	s.mu.Unlock()
	if !known && reason != "" {
		s.LogError("the stream may lose records", "stream", s.Name, "reason", reason)
	}
}

// Stats implements Source.
func (s *Stream) Stats() *StreamStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &StreamStats{Name: s.Name, Committed: s.committedPos.Seq}
	if err := cmp.Or(s.readErr, s.stallErr); err != nil {
		t.Trouble = err.Error()
	}
	if s.info == nil {
		return t
	}
	t.Consumers = s.consumerStatsLocked()
	t.LiveReaders = s.liveReaders
	state := s.info.State
	t.Created = s.info.Created
	t.Last = max(state.LastSeq, s.committedPos.Seq)
	t.Messages = state.Msgs
	t.Bytes = state.Bytes
	t.MaxBytes = uint64(max(0, s.info.Config.MaxBytes))
	t.Room = t.MaxBytes - min(t.MaxBytes, t.Bytes)
	if !s.info.Created.Equal(s.committedPos.Created) {
		t.Committed = 0
		t.Last = state.LastSeq
	}
	t.Pending = min(t.Last-min(t.Last, t.Committed), state.Msgs)
	if state.Msgs > 0 {
		t.PendingBytes = uint64(float64(state.Bytes) / float64(state.Msgs) * float64(t.Pending))
	}
	return t
}
