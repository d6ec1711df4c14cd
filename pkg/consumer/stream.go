package consumer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/wakeup"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/query/readahead"
)

// streamSource reads a log's streams: LOGS, and LOGS@x of each collector where several share the work. The reader pulls, so a slow
// one reads later and loses nothing, unless the stream removes messages before they are read.
type streamSource struct {
	cfg        Config
	since      time.Time // Config.Since, as it was at the first start
	processID  string    // see processKey
	nc         *nats.Conn
	js         jetstream.JetStream
	ctx        context.Context // until close
	cancel     context.CancelFunc
	goroutines sync.WaitGroup // that keep checkpoints and look for streams
	wake       chan struct{}  // holds a token when a feed may have a message or a gap

	receivedBytes atomic.Int64 // also those of a message that has not arrived whole

	window *readahead.Window // nil unless another process handles the records

	// What a reader can do without.
	checkpointing renewablePermission // to acknowledge, and to get a consumer's info; denied only to a live reader
	creating      renewablePermission // to create a consumer beside the holder
	deleting      renewablePermission // to delete a consumer
	resetting     renewablePermission // to reset a consumer
	listing       renewablePermission // to list streams

	// Owned by the reader.
	tracker             *tracker
	pendingItems        []item // of the current message
	current             *feed  // that it is from
	currentAwaitsCommit bool   // it must not be acknowledged before the next commit
	autosave            autosave

	itemProgress   itemProgress  // how far the loop has handled its current item
	yielded        atomic.Uint64 // grows with each record and gap
	hasUncommitted atomic.Bool   // with ManualCommit: something was yielded since the last commit

	hasResumed bool // this is not the first start under its name; owned by start, then by discoverLoop

	mu    sync.Mutex
	feeds []*feed
}

const (
	// retryInterval is the retry interval for a stream that does not exist yet.
	retryInterval = time.Second
	// requestTimeout is how long the server may take for an answer.
	requestTimeout = 5 * time.Second
)

func newStreamSource(ctx context.Context, cfg Config) (*streamSource, error) {
	s := &streamSource{
		cfg:       cfg,
		since:     cfg.Since,
		processID: rand.Text(),
		wake:      make(chan struct{}, 1),
		window:    readahead.FromContext(ctx),
	}
	s.itemProgress.window = s.window
	s.itemProgress.autosaves = cfg.Durable != "" && !cfg.ManualCommit
	s.tracker = newTracker(cfg.Prefix, cfg.Filter, cfg.Group != "", func(p item) { s.pendingItems = append(s.pendingItems, p) })
	hooks := natsconn.Hooks{
		Connected:  s.onReconnect,
		Received:   func(n int) { s.receivedBytes.Add(int64(n)) },
		Error:      s.onError,
		IsOptional: s.isOptional,
	}
	var err error
	s.nc, err = connect(cfg, hooks)
	if err != nil {
		return nil, err
	}
	natsconn.Require(s.nc, natsconn.Inboxes)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.js, err = streams.Client(s.nc, cfg.NATS.Domain)
	if err == nil {
		err = s.start(ctx)
	}
	if err != nil {
		s.close()
		return nil, fmt.Errorf("read stream %s: %w", cfg.Stream, err)
	}
	s.goroutines.Go(s.discoverLoop)
	return s, nil
}

// onReconnect makes the feeds recheck their streams: a restarted server has forgotten their consumers, or more. The role
// may have changed too.
func (s *streamSource) onReconnect(nc *nats.Conn) {
	if nc.Stats().Reconnects > 0 {
		s.checkpointing.renew()
		s.creating.renew()
		s.deleting.renew()
		s.resetting.renew()
		s.listing.renew()
		for _, f := range s.allFeeds() {
			f.interrupt()
		}
	}
}

// start waits for server and stream and begins reading.
func (s *streamSource) start(ctx context.Context) error {
	var lastLogged string
	wait := natsconn.NewWait(s.nc)
	for {
		err := natsconn.ExplainDisconnected(s.openFeeds(ctx, false))
		if err == nil {
			return nil
		}
		if last := s.nc.LastError(); errors.Is(last, nats.ErrMaxSubscriptionsExceeded) {
			return fmt.Errorf("raise max_subscriptions of the NATS server or account: %w", last)
		}
		temporary := isNotReady(err) || !s.nc.IsConnected() || ctx.Err() != nil
		if !temporary || s.nc.IsClosed() {
			return errors.Join(err, ctx.Err())
		}
		err = streams.ExplainNoJetStream(err)
		wait.Failed(ctx, err)
		if ctx.Err() != nil {
			return wait.Err(ctx)
		}
		if text := err.Error(); text != lastLogged {
			s.cfg.Diagnostics.Warn("the stream cannot be read yet; retrying", "stream", s.cfg.Stream, "error", err)
			lastLogged = text
		}
		if !backoff.Wait(ctx, retryInterval) {
			return wait.Err(ctx)
		}
	}
}

// codeUnavailable is JetStream's code for "temporarily unavailable".
const codeUnavailable = 10008

// isNotReady reports whether err may only mean that JetStream or the stream is not available yet.
func isNotReady(err error) bool {
	if api, _ := errors.AsType[*jetstream.APIError](err); api != nil && api.ErrorCode == codeUnavailable {
		return true
	}
	missing := errors.Is(err, jetstream.ErrStreamNotFound) || errors.Is(err, jetstream.ErrJetStreamNotEnabled)
	noReply := errors.Is(err, nats.ErrNoResponders) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
	return missing || noReply
}

// discoverLoop reads the streams of collectors that are added later.
func (s *streamSource) discoverLoop() {
	lastLogged := ""
	for {
		select {
		case <-time.After(retryInterval):
		case <-s.ctx.Done():
			return
		}
		err := s.openFeeds(s.ctx, true)
		failed := err != nil && s.ctx.Err() == nil && s.nc.IsConnected()
		if failed && err.Error() != lastLogged {
			lastLogged = err.Error()
			s.cfg.Diagnostics.Warn("cannot list the streams of other collectors; retrying", "stream", s.cfg.Stream, "error", err)
		}
	}
}

// openFeeds adds a feed for each stream that has none. With fromStart, as for a stream created later, it reads from the beginning.
func (s *streamSource) openFeeds(ctx context.Context, fromStart bool) error {
	ctx, cancel := s.withTimeout(ctx, 2*requestTimeout)
	defer cancel()
	names, err := s.streamNames(ctx)
	if err != nil {
		return err
	}
	var added []jetstream.Stream
	noStreamErr := error(jetstream.ErrStreamNotFound)
	for _, name := range names {
		if slices.ContainsFunc(s.allFeeds(), func(f *feed) bool { return f.name == name }) {
			continue
		}
		st, err := s.js.Stream(ctx, name)
		if err != nil {
			return err
		}
		c := st.CachedInfo().Config
		if c.NoAck {
			noStreamErr = closedStreamError(name)
			continue
		}
		added = append(added, st)
	}
	mayResume := s.cfg.durableName() != "" && !fromStart
	if mayResume && len(s.allFeeds()) == 0 {
		s.hasResumed, err = s.findFirstStart(ctx, added)
		if err != nil {
			return err
		}
	}
	for _, st := range added {
		f, err := s.newFeed(ctx, st, fromStart || s.hasResumed) // then a stream without a holder is newer
		if err != nil {
			return err
		}
		s.mu.Lock()
		s.feeds = append(s.feeds, f)
		s.mu.Unlock()
		s.notify()
	}
	if len(s.allFeeds()) == 0 {
		return noStreamErr
	}
	return nil
}

// streamNames returns those of the log's streams. It lists streams only if there can be several, since not every role may.
func (s *streamSource) streamNames(ctx context.Context) (names []string, _ error) {
	base := s.cfg.Stream
	if streams.BaseName(base) != base || s.listing.current().isDenied() {
		return []string{base}, nil
	}
	switch st, err := s.js.Stream(ctx, base); {
	case err == nil && slices.Contains(st.CachedInfo().Config.Subjects, s.cfg.Prefix+".>"):
		return []string{base}, nil
	case err != nil && !errors.Is(err, jetstream.ErrStreamNotFound):
		return nil, err
	}
	ctx, cancel := s.withTimeout(ctx, requestTimeout/2)
	defer cancel()
	list := s.js.StreamNames(ctx)
	for name := range list.Name() {
		if streams.BaseName(name) == base {
			names = append(names, name)
		}
	}
	last := s.nc.LastError()
	if list.Err() != nil && errors.Is(last, nats.ErrPermissionViolation) && strings.Contains(last.Error(), "STREAM.NAMES") {
		if first := s.listing.deny(); first {
			s.cfg.Diagnostics.Warn("streams of other collectors are not read: this user may not publish to $JS.API.STREAM.NAMES",
				"stream", base)
		}
		return []string{base}, nil
	}
	return names, list.Err()
}

func (s *streamSource) allFeeds() []*feed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.feeds
}

// removeFeed forgets a feed whose stream was deleted.
func (s *streamSource) removeFeed(f *feed) {
	f.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feeds = slices.DeleteFunc(slices.Clone(s.feeds), func(other *feed) bool { return other == f })
}

func (s *streamSource) notify() { wakeup.Send(s.wake) }

func (s *streamSource) close() {
	s.cancel()
	s.goroutines.Wait()
	withTimeout := context.WithTimeout
	if s.cfg.durableName() != "" { // only a checkpoint is worth waiting for a slow link
		withTimeout = s.withTimeout
	}
	ctx, cancel := withTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if s.nc.IsConnected() {
		for _, f := range s.allFeeds() {
			f.stop(ctx)
		}
		_ = s.nc.FlushTimeout(time.Second)
	}
	natsconn.Close(s.nc)
}
