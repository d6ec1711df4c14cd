package consumer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A feed is one stream, read a message at a time.
type feed struct {
	source        *streamSource
	name          string
	subject       string
	durableName   string      // the name under which the server keeps the position; "": none
	cursorRefused atomic.Bool // see serialReader
	stream        jetstream.Stream
	ctx           context.Context
	cancel        context.CancelFunc

	inheritedPartial runSeq // the records that the previous process has handled beyond its checkpoint; set at the start

	checkpointing atomic.Pointer[permission] // under which the cursor was made
	hasAcked      atomic.Bool                // under that permission

	locator     streams.ResumeLocator // owned by pull
	lastRefusal string                // likewise

	checkpointLock  chan struct{}           // held while the holder or the cursor is changed
	lastStoredSeq   uint64                  // the stream's last seq at the previous checkpoint; guarded by checkpointLock
	hasSigned       bool                    // the holder has had our processKey; likewise
	otherProcess    string                  // the last one that we warned of; likewise
	holder          *jetstream.ConsumerInfo // as last fetched or written; likewise
	holderFetchedAt time.Time               // likewise
	resetUnanswered bool                    // see resetHolder; likewise

	mu                   sync.Mutex
	cursor               *pullCursor
	pulling              bool
	head                 *pulledMessage   // not every item of it has been taken
	lastPos              streams.Position // of the last message pulled, or only of its stream
	pulledSeq            uint64           // every seq up to here was pulled, is not for us, or counts as purged
	handledSeq           uint64           // the checkpoint may move up to here
	unsavedPartial       runSeq           // the position within a message that checkpoints save, until the holder shows it
	uncommittedAcks      []string         // the reply subjects of finished messages that await a commit
	committedAcks        []string         // and of committed ones, until the server has confirmed them
	sinceGap             *Gap             // for the records from Config.Since on that were gone at the start, until it is reported
	unreportedPurgeCount uint64           // purged messages not yet reported to the reader
	streamChangeReason   string           // why the stream is not the one that was read, until that is reported
	closed               bool             // the collector has switched to direct delivery
	closeUnreported      bool             // the reader has yet to get the gap for that
	err                  error
}

type pulledMessage struct {
	message
	seq          uint64
	reply        string // for acknowledgements
	isRedelivery bool
	wasHandled   bool // it precedes the checkpoint, and comes from a holder that could not be reset
}

// maxClockSkew is how far a worker's clock may be ahead of the server's, where reading begins at a time.
const maxClockSkew = time.Minute

// partitionedSubject returns the subject as it is on a server that puts a partition after the prefix.
func (c Config) partitionedSubject() string {
	if rest := strings.TrimPrefix(c.subject(), c.Prefix); rest != ".>" {
		return c.Prefix + ".*" + rest
	}
	return c.subject()
}

func (s *streamSource) newFeed(ctx context.Context, st jetstream.Stream, fromStart bool) (*feed, error) {
	info := st.CachedInfo()
	f := &feed{
		source: s, name: info.Config.Name, stream: st, subject: s.cfg.subject(), durableName: s.cfg.durableName(),
		checkpointLock: make(chan struct{}, 1), lastPos: streams.Position{Stream: info.Config.Name, Created: info.Created},
	}
	if streams.IsPartitioned(info.Config) {
		f.subject = s.cfg.partitionedSubject()
	}
	from := startPoint{isFirstAttach: true}
	switch {
	case fromStart:
	case s.since.IsZero(): // what is published from now on
		from.afterSeq = info.State.LastSeq
	default:
		from.afterSeq = streams.LastRemovedSeq(info.State)
		from.time = s.since.Add(-maxClockSkew)
	}
	f.ctx, f.cancel = context.WithCancel(s.ctx)
	if err := f.attach(ctx, info, from); err != nil {
		f.cancel()
		return nil, err
	}
	s.goroutines.Go(f.checkpointLoop)
	s.goroutines.Go(f.inProgressLoop)
	return f, nil
}

// isFiltered reports whether the server leaves out the messages of some apps or workers.
func (f *feed) isFiltered() bool { return f.subject != f.source.cfg.Prefix+".>" }

// poll returns the feed's next message, or the gap before it, or neither while it is being pulled.
func (f *feed) poll() (*pulledMessage, *Gap, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if gap := f.sinceGap; gap != nil {
		f.sinceGap = nil
		f.source.markYielded()
		return nil, gap, nil
	}
	if reason := f.streamChangeReason; reason != "" {
		f.streamChangeReason = ""
		f.source.markYielded() // before a checkpoint can pass the gap
		return nil, &Gap{Err: fmt.Errorf(
			"stream %s has changed since this consumer last read it (%s): unread records are gone; continuing with its current contents",
			f.name, reason)}, nil
	}
	if n := f.unreportedPurgeCount; n > 0 {
		f.unreportedPurgeCount = 0
		f.source.markYielded()
		return nil, &Gap{Err: fmt.Errorf("up to %s purged from stream %s before this consumer read %s",
			english.Count(n, "batch was", "batches were"), f.name, english.Plural(n, "it", "them"))}, nil
	}
	if f.closeUnreported {
		f.closeUnreported = false
		return nil, &Gap{Err: closedStreamError(f.name)}, nil
	}
	f.startPullLocked()
	return f.head, nil, f.err
}

func (f *feed) startPullLocked() {
	if f.head == nil && f.err == nil && !f.pulling {
		f.pulling = true
		go f.pull(f.cursor)
	}
}

// pull fetches the next message. After any error it rechecks the stream before it continues.
func (f *feed) pull(c *pullCursor) {
	defer f.source.notify()
	m, meta, err := f.nextChecked(c)
	for err != nil {
		if errors.As(err, new(refusedError)) {
			f.pauseAfterRefusal(err)
		}
		c, err = f.reattach(c)
		if err != nil {
			break
		}
		m, meta, err = f.nextChecked(c)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pulling = false
	f.err = err
	if err != nil {
		return
	}
	f.head = &pulledMessage{
		message:      messageOf(m.Subject, m.Header, m.Data, meta.Timestamp),
		seq:          meta.Sequence.Stream,
		reply:        m.Reply,
		isRedelivery: meta.NumDelivered > 1,
		wasHandled:   f.kind() == serialReader && meta.Sequence.Stream <= f.handledSeq,
	}
	f.lastPos.Seq = f.head.seq
	f.lastPos.Time = meta.Timestamp
	c.pulledCount = meta.Sequence.Consumer
	if f.kind() != groupMember { // a group advances by its checkpoint
		f.pulledSeq = max(f.pulledSeq, f.head.seq)
	}
}

// pauseAfterRefusal warns of a new reason, and keeps the retries from flooding the server.
func (f *feed) pauseAfterRefusal(err error) {
	if err.Error() != f.lastRefusal {
		f.lastRefusal = err.Error()
		f.source.cfg.Diagnostics.Warn("the server refuses to deliver messages: check the NATS consumer's settings; retrying",
			"stream", f.name, "consumer", f.durableName, "error", err)
	}
	backoff.Wait(f.ctx, retryInterval)
}

func (f *feed) currentCursor() *pullCursor {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.cursor
}

func (f *feed) fetchStreamInfo(ctx context.Context) (*jetstream.StreamInfo, error) {
	if !f.source.nc.IsConnected() {
		return nil, errors.New("not connected to NATS")
	}
	ctx, cancel := f.source.withTimeout(ctx, requestTimeout)
	defer cancel()
	st, err := f.source.js.Stream(ctx, f.name)
	if err != nil {
		return nil, err
	}
	return st.CachedInfo(), nil
}
