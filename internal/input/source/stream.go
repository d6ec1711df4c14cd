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

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A Stream is stream delivery: JetStream stores the batches and acknowledges them to the publishers, and the collector
// reads them from its own position. Two goroutines work from Start to Stop:
//
//	run   reads the stream into the queue (read.go), from where the last reading ended
//	tend  deletes from the stream what the log files hold (free.go)
type Stream struct {
	StreamOptions
	nc     *nats.Conn
	js     jetstream.JetStream
	config jetstream.StreamConfig // of the stream that we would make
	queue  *Queue
	stamp  func(*Message) // nil without partitions

	freeAfter int           // bytes committed behind which tend does not wait for its time
	committed chan struct{} // holds a token when so many were
	tasks     tasks
	aged      time.Time // when tend last looked for messages that are too old to be kept
	marks     marks
	holds     holds
	still     standstill
	unchecked bool // direct delivery began without an answer from JetStream

	freeSpace func(dir string) (uint64, error)
	started   bool // once; a failover collector starts again with each turn

	// Owned by run.
	locator streams.Locator
	sized   bool // this start has set the stream's limit

	mu sync.Mutex
	// reading goes up when the position changes other than by reading on: the writer went back, or the stream is not the
	// one that was read before. Messages carry the reading that they are of.
	reading     int
	began       Position           // at the start
	at          Position           // of the last message in the queue, or before it
	done        Position           // of the last message committed
	purgedEnd   span               // the newest messages, if they were purged unread; done never gets past them
	replaced    time.Time          // when the stream was last found to be another
	placed      bool               // at and done are known to be of the stream as it is now
	skipped     bool               // the next message follows those of a partner
	interrupt   context.CancelFunc // ends the reading under way
	bytes       int                // committed since the last token
	info        *jetstream.StreamInfo
	trouble     error                              // why the stream cannot be read now
	listed      map[string]*jetstream.ConsumerInfo // by consumers; replaced, never changed
	stuck       error                              // see checkProgress
	badSettings string                             // to the stream's settings, as far as reported
}

// A span is the seqs behind after, up to last.
type span struct{ after, last uint64 }

// StreamOptions say which stream, and what the collector has for it.
type StreamOptions struct {
	Name, Prefix string
	Apps         []string      // that are taken; none: all
	MaxBytes     int64         // of a stream that we make
	Compression  string        // likewise: "none" or "s2"
	Replicas     int           // likewise
	Duplicates   time.Duration // likewise; 0: the server's default
	OnDisk       int           // streams that share Dir's disk, whose free space then caps MaxBytes; 0: no cap
	Domain       string        // of JetStream; "": the connected server's
	Keep         Keep
	Forget       time.Duration // how long another collector of the stream may be gone before room is no longer kept for it
	Dir          string        // the log directory
	Failover     bool          // collectors take turns on the stream: see failover.go

	// Synced is the last position of which no power cut takes the records from the log files.
	Synced func() Position
	// Report says in the log itself that records may be missing. Fields are pairs of key and value.
	Report func(msg string, fields ...any)
	// Gap is called when messages may have left the stream unread, before what follows them is delivered; missed is 0 when
	// their number is not known. It may be nil.
	Gap func(missed uint64, reason string)
	// Diagnostics must not be nil.
	Diagnostics *slog.Logger
}

// Stats are the numbers of the stream. What the server knows is about a second old.
type Stats struct {
	Name      string
	Created   time.Time
	Committed uint64 // seq up to which the log holds everything
	Last      uint64 // seq of the stream's last message

	Pending      uint64 // messages that the log does not hold yet; with others' subjects in the stream, at most
	PendingBytes uint64 // about
	Messages     uint64 // in the stream, with what is kept for analysts
	Bytes        uint64
	MaxBytes     uint64 // room for them; 0: the stream has no limit of its own

	Room    uint64 // bytes left; 0 with no bound
	Trouble string // why nothing can be read at present; "": all is well
}

// apiRoot begins the subjects of the JetStream API in every domain.
const apiRoot = "$JS."

// requestTimeout is how long the server may take for an answer.
const requestTimeout = 5 * time.Second

// NewStream makes a source that reads a stream.
func NewStream(nc *nats.Conn, o StreamOptions, q *Queue) (*Stream, error) {
	js, err := streams.Client(nc, o.Domain)
	if err != nil {
		return nil, fmt.Errorf("use JetStream: %w", err)
	}
	marks, err := newMarks(o.Dir)
	if err != nil {
		return nil, err
	}
	if o.Gap == nil {
		o.Gap = func(uint64, string) {}
	}
	return &Stream{
		marks:         marks,
		StreamOptions: o, nc: nc, js: js, config: o.config(), queue: q,
		freeAfter: freeAfter, committed: make(chan struct{}, 1), freeSpace: filesystem.Free,
	}, nil
}

// Start implements Source.
func (s *Stream) Start(ctx context.Context, at Position) error {
	if s.started { // the stream has kept its position
		s.tasks.begin(s.run, s.purgeLoop)
		return nil
	}
	err := untilReady(ctx, s.nc, apiRoot, func(ctx context.Context) (err error) {
		if err = s.checkServer(ctx); err == nil {
			at, err = s.leaveFormer(ctx, at)
		}
		s.setTrouble(err)
		return err
	})
	if err != nil {
		return fmt.Errorf("use stream %s: %w", s.Name, err)
	}
	s.startAt(at)
	if err := s.open(ctx); err != nil {
		return err
	}
	used, err := filesystem.OpenFile(s.marks.used, os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = used.Close()
	}
	if err != nil {
		return fmt.Errorf("record that the log has a stream: %w", err)
	}
	if limit := s.info.Config.ConsumerLimits.InactiveThreshold; limit > 0 {
		s.Diagnostics.Warn("the stream's inactive_threshold deletes the position of a durable consumer or standby collector that is away for longer",
			"stream", s.Name, "inactive_threshold", limit)
	}
	// Remember an unused stream now. Then place notices if it is deleted before we read the first message.
	if at.Stream == "" && s.info.State.LastSeq == 0 {
		s.startAt(Position{Stream: s.Name, Created: s.info.Created})
	}
	s.started = true
	s.tasks.begin(s.run, s.purgeLoop)
	return nil
}

func (s *Stream) startAt(at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.began, s.at, s.done = at, at, at
}

// open waits until the stream is there, with the settings that it should have.
func (s *Stream) open(ctx context.Context) error {
	err := untilReady(ctx, s.nc, apiRoot, func(ctx context.Context) error {
		info, err := s.find(ctx)
		if err == nil {
			err = s.mark(ctx, s.synced(info).Seq)
		}
		s.setTrouble(err)
		return err
	})
	if err != nil {
		return fmt.Errorf("use stream %s: %w", s.Name, err)
	}
	return nil
}

// find looks for the stream, makes it when there is none, and refuses settings that could lose records.
func (s *Stream) find(ctx context.Context) (*jetstream.StreamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	want := s.config
	st, err := s.js.Stream(ctx, s.Name)
	if err == nil {
		want.MaxBytes = s.limitFor(st.CachedInfo())
	} else if errors.Is(err, jetstream.ErrStreamNotFound) {
		want.MaxBytes = s.limitFor(nil)
		if st, err = s.apply(ctx, want, s.create); err == nil {
			s.Diagnostics.Info("created the stream", "stream", s.Name, "subjects", want.Subjects, "max_bytes", want.MaxBytes)
		}
	}
	var by readers
	if err == nil {
		// With another prefix or other apps than before, our stream goes on with those. What it holds is read all the same.
		if c := st.CachedInfo().Config; streams.Partitioned(c) && s.stamp != nil {
			by.ours = true // its name is claimed
		} else if isMade(c) && !isClosed(c) && !slices.Equal(c.Subjects, s.config.Subjects) {
			by, err = s.readers(ctx)
			if by.ours {
				err = errors.Join(err, by.busy)
			}
		}
	}
	if err == nil {
		if c, changed := s.adapted(st.CachedInfo().Config, want, by.ours); changed {
			st, err = s.update(ctx, st.CachedInfo(), c)
		}
	}
	if err != nil {
		return nil, explain(err, want)
	}
	s.sized = true
	info := st.CachedInfo()
	s.mu.Lock()
	s.info = info
	s.mu.Unlock()
	return info, s.refuse(info.Config, s.config)
}

// create makes a stream. One that begins with messages was made over the directory of a stream whose meta files the
// server could not read. The server keeps those files, and would lose the stream again at each start; an update rewrites them.
func (s *Stream) create(ctx context.Context, c jetstream.StreamConfig) (jetstream.Stream, error) {
	st, err := s.js.CreateStream(ctx, c)
	if err == nil && st.CachedInfo().State.LastSeq > 0 {
		if _, err := s.js.UpdateStream(ctx, st.CachedInfo().Config); err != nil {
			s.Diagnostics.Warn("cannot rewrite the stream's meta files", "stream", c.Name, "error", err)
		}
	}
	return st, err
}

// apply creates or updates the stream. Where the server limits the duplicate window to less than ours, its limit holds.
func (s *Stream) apply(ctx context.Context, c jetstream.StreamConfig, call func(context.Context, jetstream.StreamConfig) (jetstream.Stream, error)) (jetstream.Stream, error) {
	st, err := call(ctx, c)
	if apiCode(err) != 0 && strings.Contains(err.Error(), "duplicates window") {
		c.Duplicates = 0
		return call(ctx, c)
	}
	return st, err
}

// api is a subject of the JetStream API.
func (s *Stream) api(request string) string {
	if s.Domain != "" {
		return "$JS." + s.Domain + ".API." + request
	}
	return "$JS.API." + request
}

// Committed implements Source.
func (s *Stream) Committed(messages []Message, _ []Answer) {
	if len(messages) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := &messages[len(messages)-1]; last.reading == s.reading {
		s.done = last.At
	}
	for i := range messages {
		s.bytes += len(messages[i].Data)
	}
	if s.bytes >= s.freeAfter {
		s.bytes = 0
		signal(s.committed)
	}
}

// Rewind implements Source.
func (s *Stream) Rewind(_ []Message, at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reading++
	at = cmp.Or(at, s.began) // a new log has no position before its first commit
	s.at, s.done, s.placed = at, at, false
	s.queue.clear()
	if s.interrupt != nil {
		s.interrupt()
	}
}

// Stop implements Source.
func (s *Stream) Stop(context.Context) error {
	s.tasks.stop()
	return nil
}

// Flush implements Source: the server has answered the publishers.
func (s *Stream) Flush(context.Context) error { return nil }

// CatchUp implements Source.
func (s *Stream) CatchUp(ctx context.Context) error {
	var end *jetstream.StreamInfo // as it was when the reading began
	for reading := -1; ; {
		s.mu.Lock()
		done, placed, now := s.done, s.placed, s.reading
		if done.Seq == s.purgedEnd.after {
			done.Seq = s.purgedEnd.last
		}
		s.mu.Unlock()
		if end == nil || reading != now {
			reading, end = now, nil
			if st, err := s.js.Stream(ctx, s.Name); err == nil {
				end = st.CachedInfo()
			}
		}
		if end != nil && placed && (end.State.Msgs == 0 || end.State.LastSeq <= done.Seq && end.Created.Equal(done.Created)) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("read stream %s to its end: %w", s.Name, ctx.Err())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// setTrouble keeps why nothing can be read, nil when all is well, and logs it when it changes.
func (s *Stream) setTrouble(err error) {
	s.mu.Lock()
	before := s.trouble
	s.trouble = err
	s.mu.Unlock()
	switch {
	case err != nil && s.nc.IsConnected() && (before == nil || before.Error() != err.Error()): // the connection's own troubles are logged elsewhere
		s.Diagnostics.Warn("cannot read the stream", "stream", s.Name, "error", err)
	case err == nil && before != nil:
		s.Diagnostics.Info("reading the stream", "stream", s.Name)
	}
}

// reportSettings reports, once, that the stream was given settings that could lose records. It is read all the same.
func (s *Stream) reportSettings(err error) {
	reason := ""
	var refused *RefusedError
	if errors.As(err, &refused) {
		reason = refused.Reason
	}
	s.mu.Lock()
	known := s.badSettings == reason
	s.badSettings = reason
	s.mu.Unlock()
	if !known && reason != "" {
		s.Report("the stream may lose records", "stream", s.Name, "reason", reason)
	}
}

// Stats implements Source.
func (s *Stream) Stats() *Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &Stats{Name: s.Name, Committed: s.done.Seq}
	if err := cmp.Or(s.trouble, s.stuck); err != nil {
		t.Trouble = err.Error()
	}
	if s.info == nil {
		return t
	}
	state := s.info.State
	t.Created, t.Last, t.Messages, t.Bytes = s.info.Created, max(state.LastSeq, s.done.Seq), state.Msgs, state.Bytes
	t.MaxBytes = uint64(max(0, s.info.Config.MaxBytes))
	t.Room = t.MaxBytes - min(t.MaxBytes, t.Bytes)
	if !s.info.Created.Equal(s.done.Created) {
		t.Committed, t.Last = 0, state.LastSeq
	}
	t.Pending = min(t.Last-min(t.Last, t.Committed), state.Msgs)
	if state.Msgs > 0 {
		t.PendingBytes = uint64(float64(state.Bytes) / float64(state.Msgs) * float64(t.Pending))
	}
	return t
}
