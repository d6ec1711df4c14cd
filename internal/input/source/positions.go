package source

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// This file lets several collectors read one stream, each into a complete log of its own, as for a hot standby. Each stores its
// log's position in the stream. It purges nothing that another log lacks, unless that log's collector has been gone
// for too long.
//
// A position is the metadata of a consumer that never gets a message. The server stores it with the stream, and only
// its own collector updates it.

const (
	// positionRefreshInterval is how often a position is refreshed, to show the others that its collector is alive.
	positionRefreshInterval = 10 * time.Second
	// absenceTimeoutWhenFull is how long a collector may be gone once the stream is 7/8 full, when its backlog starts to crowd out the
	// workers.
	absenceTimeoutWhenFull = time.Minute
)

// Keys of a position consumer's metadata.
const (
	positionSeqKey       = "logbraid-at"   // seq up to which the log has everything
	positionLocationKey  = "logbraid-log"  // host and directory, for display
	positionUpdatedAtKey = "logbraid-time" // makes each update differ

	positionFailoverKey = "logbraid-failover" // set if the stream need not retain anything for this log; see failover.go
)

// positionConsumerState is owned by purgeLoop after Start.
type positionConsumerState struct {
	readerName          string // also the name of our position consumer
	logLocation         string
	undrainedMarkerPath string // a file that exists while the log has a stream that it has not drained
	seq                 uint64 // the position that we last published
	writtenAt           time.Time
	others              map[string]consumerActivity // by name
}

// A consumerActivity is when we first saw a position's current value. It uses our clock, because another host's cannot be trusted.
type consumerActivity struct {
	fingerprint string
	changedAt   time.Time
	seq         uint64
}

// loadPositionConsumerState loads or creates the log's reader name, which is kept in the log directory.
func loadPositionConsumerState(dir string) (positionConsumerState, error) {
	name, err := layout.EnsureReaderName(dir)
	return positionConsumerState{
		readerName:          name,
		logLocation:         layout.Location(dir),
		undrainedMarkerPath: layout.StatePath(dir, layout.StreamUsedMarker),
	}, err
}

// savePositionConsumer records in the stream that our log has everything up to seq at.
func (s *Stream) savePositionConsumer(ctx context.Context, at uint64) error {
	if s.isOldServer() {
		return nil // only DrainAndClose gets here, for a stream that already exists on such a server
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	metadata := map[string]string{
		positionSeqKey:       strconv.FormatUint(at, 10),
		positionLocationKey:  s.positionConsumer.logLocation,
		positionUpdatedAtKey: time.Now().UTC().Format(time.RFC3339Nano),
	}
	if s.Failover {
		metadata[positionFailoverKey] = "true"
	}
	_, err := s.js.CreateOrUpdateConsumer(ctx, s.Name, jetstream.ConsumerConfig{
		Durable:       s.positionConsumer.readerName,
		Description:   "how far a log is",
		AckPolicy:     jetstream.AckNonePolicy,
		DeliverPolicy: jetstream.DeliverNewPolicy,
		FilterSubject: closedSubject(s.Name), // matches no message
		Metadata:      metadata,
	})
	if err != nil {
		return fmt.Errorf("save the log's position in the stream: %w", withRemedy(err, s.config))
	}
	s.positionConsumer.seq = at
	s.positionConsumer.writtenAt = time.Now()
	return nil
}

// listConsumers lists the stream's consumers. A cluster omits those whose server does not respond and lists them as missing, which
// nats.go does not expose. For a missing consumer the last known state is used. A missing position that was never seen counts as
// position 0.
func (s *Stream) listConsumers(ctx context.Context) ([]*jetstream.ConsumerInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	listed := map[string]*jetstream.ConsumerInfo{}
	s.mu.Lock()
	before := s.lastConsumers
	s.mu.Unlock()
	for offset, more := 0, true; more; {
		var page struct {
			Total, Limit int
			Consumers    []*jetstream.ConsumerInfo
			Missing      []string
		}
		err := s.requestAPI(ctx, s.apiSubject("CONSUMER.LIST."+s.Name), map[string]int{"offset": offset}, &page)
		if err != nil {
			return nil, fmt.Errorf("list the stream's consumers: %w", err)
		}
		for _, name := range page.Missing {
			if c := before[name]; c != nil {
				listed[name] = c
			} else if strings.HasPrefix(name, layout.ReaderNamePrefix) {
				listed[name] = &jetstream.ConsumerInfo{
					Name: name,
					Config: jetstream.ConsumerConfig{
						Metadata: map[string]string{positionSeqKey: "0", positionUpdatedAtKey: "unknown"},
					},
				}
			}
		}
		for _, c := range page.Consumers {
			if c.Name != "" { // otherwise a placeholder for a missing one
				listed[c.Name] = c
			}
		}
		offset += page.Limit
		more = page.Limit > 0 && offset < page.Total
	}
	s.mu.Lock()
	s.lastConsumers = listed
	s.mu.Unlock()
	return slices.Collect(maps.Values(listed)), nil
}

// eachPositionConsumer calls do for each log's position consumer.
func eachPositionConsumer(consumers []*jetstream.ConsumerInfo, do func(name string, metadata map[string]string)) {
	for _, c := range consumers {
		if c.Config.Metadata[positionSeqKey] != "" {
			do(c.Name, c.Config.Metadata)
		}
	}
}

// syncPositionConsumers publishes our log's position, and returns the lowest position of the other logs.
func (s *Stream) syncPositionConsumers(
	ctx context.Context, info *jetstream.StreamInfo, consumers []*jetstream.ConsumerInfo, at uint64,
) (_ uint64, err error) {
	timeout := s.AbsenceTimeout
	if limit := info.Config.MaxBytes; limit > 0 && info.State.Bytes > uint64(limit)/8*7 {
		timeout = min(timeout, absenceTimeoutWhenFull)
	}
	minSeq := uint64(math.MaxUint64)
	others := map[string]consumerActivity{}
	marked := false
	eachPositionConsumer(consumers, func(name string, metadata map[string]string) {
		if name == s.positionConsumer.readerName {
			marked = true
			return
		}
		theirs, _ := strconv.ParseUint(metadata[positionSeqKey], 10, 64)
		seen := s.positionConsumer.others[name]
		if seen.fingerprint != metadata[positionUpdatedAtKey] {
			seen = consumerActivity{metadata[positionUpdatedAtKey], time.Now(), theirs}
		}
		if s.Failover || metadata[positionFailoverKey] != "" {
			others[name] = consumerActivity{seen.fingerprint, seen.changedAt, math.MaxUint64}
			if time.Since(seen.changedAt) > s.AbsenceTimeout && theirs <= s.positionConsumer.seq { // our position covers as much
				_ = s.js.DeleteConsumer(ctx, s.Name, name)
			}
			return
		}
		// Host and directory do not identify a log: a cloned machine has the same ones. So a position left by our own deleted state
		// expires like any other.
		if time.Since(seen.changedAt) <= timeout {
			others[name] = seen
			minSeq = min(minSeq, theirs)
			return
		}
		if err := s.js.DeleteConsumer(ctx, s.Name, name); err == nil && theirs < info.State.LastSeq {
			s.LogError("another collector is gone: the stream no longer keeps for it what its log lacks",
				"stream", s.Name, "log", metadata[positionLocationKey], "log_at", theirs,
				"last", info.State.LastSeq, "gone_for", timeout.String())
		}
	})
	if info.Config.ConsumerLimits.InactiveThreshold > 0 { // the server deletes consumers by itself
		for name, seen := range s.positionConsumer.others {
			if _, listed := others[name]; !listed && time.Since(seen.changedAt) <= timeout {
				others[name] = seen
				minSeq = min(minSeq, seen.seq)
			}
		}
	}
	s.positionConsumer.others = others
	moved := at != s.positionConsumer.seq
	// A collector that cannot write its log counts as gone, so it does not refresh its position.
	alive := moved || s.queue.Stats().Messages == 0
	refreshDue := alive && (!marked || time.Since(s.positionConsumer.writtenAt) > min(positionRefreshInterval, s.AbsenceTimeout/4))
	othersNeedUpdate := moved && (len(others) > 0 || s.Failover)
	partnerLacksMark := s.Failover && !marked
	if refreshDue || othersNeedUpdate || partnerLacksMark {
		err = s.savePositionConsumer(ctx, at)
	}
	return minSeq, err
}

// streamUsage describes which logs use the stream. A collector checks it before closing the stream or changing its subjects.
type streamUsage struct {
	readByAnyLog  bool  // some log has read it and may lack something
	readByThisLog bool  // our log has read it
	busyErr       error // another collector is reading it
}

func (s *Stream) fetchUsage(ctx context.Context) (r streamUsage, err error) {
	consumers, err := s.listConsumers(ctx)
	eachPositionConsumer(consumers, func(name string, metadata map[string]string) {
		r.readByAnyLog = true
		written, _ := time.Parse(time.RFC3339Nano, metadata[positionUpdatedAtKey])
		if name == s.positionConsumer.readerName || metadata[positionLocationKey] == s.positionConsumer.logLocation {
			r.readByThisLog = true
		} else if time.Since(written) < absenceTimeoutWhenFull {
			r.busyErr = fmt.Errorf("another collector reads it, for the log in %s: stop that one, or give both the same LOGBRAID_DELIVERY, LOGBRAID_PREFIX and LOGBRAID_APPS",
				metadata[positionLocationKey])
		}
	})
	return r, err
}

// msgStreamChanged is the message of the record that reports a gap.
const msgStreamChanged = "the stream is not as the log left it; reading what it holds"

// findResumeSeq returns the seq from which to resume reading, and reports a gap if that is not where the log files left off.
func (s *Stream) findResumeSeq(ctx context.Context, info *jetstream.StreamInfo) (from uint64, generation int, err error) {
	if err := s.skipPartnerMessages(ctx, info); err != nil {
		return 0, 0, err
	}
	s.mu.Lock()
	at := s.cursor.read
	generation = s.cursor.generation
	s.mu.Unlock()
	p, err := s.locator.Locate(streams.Position(at), info, func(seq uint64) (time.Time, error) {
		stored, err := s.fetchStoredAt(ctx, seq)
		if err != nil || !stored.IsZero() {
			return stored, err
		}
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		return stored, streams.CheckPurged(ctx, s.js, s.Name, seq)
	})
	if err != nil {
		return 0, 0, err
	}
	from = p.From
	reason := p.MismatchReason
	missed := p.MissedMessages
	s.mu.Lock()
	if s.cursor.generation != generation {
		s.mu.Unlock()
		return 0, 0, errRewound
	}
	if reason != "" {
		s.cursor.jumpTo(Position{Stream: info.Config.Name, Created: info.Created, Seq: from - 1})
		s.cursor.purgedTail = seqRange{}
		if missed == 0 {
			s.replacedAt = time.Now()
		}
	}
	s.cursor.verified = true
	generation = s.cursor.generation
	s.mu.Unlock()
	if reason != "" {
		fields := []any{"stream", info.Config.Name, "reason", reason, "first", from, "last", info.State.LastSeq, "log_at", at.Seq}
		if missed > 0 {
			fields = append(fields, "missed", missed)
		}
		s.OnGap(missed, reason)
		s.LogError(msgStreamChanged, fields...)
	}
	return from, generation, nil
}
