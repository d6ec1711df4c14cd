package source

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// failover is stream delivery for collectors that share one stream and its partitions. The collector that holds the claim reads
// the stream. The others are standbys: they probe the claim, and take over when a probe gets no reply.
//
// A collector that was frozen or disconnected still holds its claim when it comes back. So the active collector keeps
// contesting the claim, and the older claim gives way. Until then both write, which may duplicate records but loses none; see
// skipPartnerMessages.
type failover struct {
	*partitionSource
	claimTemplate            *claim // each takeover acquires a copy
	partnerDescriptionSuffix string // the suffix of the claim reply of a collector with the same settings
	roleGoroutines           goroutineGroup
	heldClaim                *claim // nil while standing by; owned by Start, then by roleLoop

	mu          sync.Mutex
	active      bool
	takeoverErr error // why this collector could not take over
}

const (
	// contestEvery is the interval between two probes or contests of the claim.
	contestEvery = time.Second
	// takeoverRetryDelay is the delay after a takeover has failed.
	takeoverRetryDelay = 5 * time.Second
)

func newFailover(p *partitionSource, template *claim) *failover {
	pair := fmt.Sprintf(", partitions %s, failover on stream %s", p.Partitions, p.stream.Name)
	template.description = strings.TrimSuffix(template.description, ", partitions "+p.Partitions.String()) + pair
	return &failover{partitionSource: p, claimTemplate: template, partnerDescriptionSuffix: pair}
}

// Start implements Source. If another collector holds the claim, it succeeds and this one becomes a standby.
func (f *failover) Start(ctx context.Context, at Position) error {
	err := f.activate(ctx, at)
	if conflict, ok := errors.AsType[*ConflictError](err); ok {
		f.standBy(conflict)
	} else if err != nil {
		return err
	}
	f.roleGoroutines.start(func(ctx context.Context) { f.roleLoop(ctx, at) }, f.watchSettings)
	return nil
}

// Stop implements Source. The claim ends with the connection, after the last commit.
func (f *failover) Stop(ctx context.Context) error {
	f.roleGoroutines.stop()
	return f.partitionSource.Stop(ctx)
}

// roleLoop switches between active and standby until ctx ends. at is the log's position at the start.
func (f *failover) roleLoop(ctx context.Context, at Position) {
	for backoff.Wait(ctx, contestEvery) {
		if !f.stream.nc.IsConnected() {
			continue
		}
		if f.heldClaim != nil {
			if conflict, ok := errors.AsType[*ConflictError](f.heldClaim.contest(ctx)); ok {
				f.stepDown(ctx)
				f.standBy(conflict)
			}
			continue
		}
		err := f.claimTemplate.probe(ctx)
		if conflict, ok := errors.AsType[*ConflictError](err); ok {
			f.setTakeoverErr(f.checkPartner(conflict))
		} else if err == nil {
			f.takeOver(ctx, at)
		}
	}
}

func (f *failover) takeOver(ctx context.Context, at Position) {
	err := f.activate(ctx, at)
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*ConflictError)) {
		f.setTakeoverErr(fmt.Errorf("cannot take over: %w", err))
		backoff.Wait(ctx, takeoverRetryDelay)
	}
}

// activate acquires the claim and starts reading. After an error the collector is a standby.
func (f *failover) activate(ctx context.Context, at Position) error {
	// The lower name wins, and this name makes that the later claim. A wrong clock only changes which of the two continues.
	f.heldClaim = f.claimTemplate.preemptibleCopy(fmt.Sprintf("%016x%s", math.MaxInt64-time.Now().UnixNano(), rand.Text()))
	err := f.heldClaim.acquire(ctx)
	if err == nil {
		f.setActive(true)
		f.setTakeoverErr(nil)
		err = f.partitionSource.Start(ctx, at)
	}
	if err != nil {
		f.stepDown(ctx)
	}
	return err
}

// stepDown stops reading, and releases the claim. Queued messages are still written.
func (f *failover) stepDown(ctx context.Context) {
	f.suspend(ctx)
	f.heldClaim.release()
	f.heldClaim = nil
	f.setActive(false)
}

func (f *failover) standBy(conflict *ConflictError) {
	f.OnPartitions(f.Partitions.List, nil)
	fields := []any{"partitions", f.Partitions.String(), "stream", f.stream.Name, "active", conflict.Holder}
	f.LogInfo("standing by", fields...)
	f.Diagnostics.Info("standing by", fields...)
	f.setTakeoverErr(f.checkPartner(conflict))
}

// checkPartner returns an error if the claim's holder has other settings, so that this collector could not replace it.
func (f *failover) checkPartner(conflict *ConflictError) error {
	if strings.HasSuffix(conflict.Holder, f.partnerDescriptionSuffix) {
		return nil
	}
	return fmt.Errorf("standing by for a collector with other settings (%s): both need LOGBRAID_FAILOVER, and the same LOGBRAID_STREAM and LOGBRAID_PARTITIONS",
		conflict.Holder)
}

func (f *failover) setActive(active bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.active = active
}

// setTakeoverErr logs a problem when it changes.
func (f *failover) setTakeoverErr(err error) {
	err = natsconn.ExplainDisconnected(err)
	f.mu.Lock()
	before := f.takeoverErr
	f.takeoverErr = err
	f.mu.Unlock()
	if err != nil && (before == nil || before.Error() != err.Error()) {
		f.Diagnostics.Warn("failover is not ready", "error", err)
	}
}

func (f *failover) state() (active bool, problem error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.active, f.takeoverErr
}

// CatchUp implements Source. A standby has nothing to read.
func (f *failover) CatchUp(ctx context.Context) error {
	if active, _ := f.state(); !active {
		return nil
	}
	return f.partitionSource.CatchUp(ctx)
}

// Stats implements Source. A standby does not query the stream.
func (f *failover) Stats() *StreamStats {
	if active, _ := f.state(); !active {
		return nil
	}
	return f.partitionSource.Stats()
}

// watchSettings warns while standing by if a takeover may reconfigure the stream, once for each difference. It polls, because
// the stream may be created or changed later. It has its own goroutine, so that a slow reply delays no takeover.
func (f *failover) watchSettings(ctx context.Context) {
	reported := ""
	for delay := time.Duration(0); backoff.Wait(ctx, delay); delay = watchEvery {
		if active, _ := f.state(); active || !f.stream.nc.IsConnected() {
			continue
		}
		request, cancel := context.WithTimeout(ctx, requestTimeout)
		st, err := f.stream.js.Stream(request, f.stream.Name)
		cancel()
		if err != nil {
			continue // the active collector reports an unreadable stream
		}
		found := f.stream.describeDifferences(st.CachedInfo().Config)
		if found != "" && found != reported {
			f.Diagnostics.Warn("this standby's stream settings differ; a takeover may change the stream",
				"stream", f.stream.Name, "differences", found)
		}
		reported = found
	}
}

// describeDifferences describes the settings that a start would change in a stream; "" if there are none.
func (o StreamOptions) describeDifferences(have jetstream.StreamConfig) string {
	want := o.config()
	want.Subjects = have.Subjects // checkPartner compares the partitions
	if o.StreamsOnDisk > 0 && have.MaxBytes > 0 {
		want.MaxBytes = min(want.MaxBytes, have.MaxBytes) // free disk space may have capped the same setting
	}
	want, _ = o.applySettings(have, want, false)
	var found []string
	compare := func(setting string, ours, theirs any) {
		if ours != theirs {
			found = append(found, fmt.Sprintf("%s is %v, the stream has %v", setting, ours, theirs))
		}
	}
	compare("LOGBRAID_STREAM_MAX_BYTES", settings.Size(want.MaxBytes), settings.Size(have.MaxBytes))
	compare("LOGBRAID_STREAM_REPLICAS", want.Replicas, have.Replicas)
	compare("LOGBRAID_STREAM_COMPRESSION", strings.ToLower(want.Compression.String()), strings.ToLower(have.Compression.String()))
	compare("LOGBRAID_STREAM_DUPLICATES", want.Duplicates, have.Duplicates)
	return strings.Join(found, "; ")
}

// This file divides one stream between the logs of a failover pair. The active collector purges up to its own log's position
// alone, and always writes its position first. So a position at N guarantees that each message up to N is in one of the logs, or that
// one of them has reported the gap. A collector that takes over continues at the highest position. Messages that are missing beyond
// it are a gap, as for any collector.

var errPartnerAhead = errors.New("another collector has already written the next messages")

// fetchPartnerSeq returns the highest position of the other logs; 0 without failover.
func (s *Stream) fetchPartnerSeq(ctx context.Context) (seq uint64, err error) {
	if !s.Failover {
		return 0, nil
	}
	consumers, err := s.listConsumers(ctx)
	eachPositionConsumer(consumers, func(name string, metadata map[string]string) {
		if theirs, _ := strconv.ParseUint(metadata[positionSeqKey], 10, 64); name != s.positionConsumer.readerName {
			seq = max(seq, theirs)
		}
	})
	return seq, err
}

// skipPartnerMessages moves the position past the messages that other logs hold. info must have been fetched before the call;
// otherwise it could show a purge that is newer than the positions.
func (s *Stream) skipPartnerMessages(ctx context.Context, info *jetstream.StreamInfo) error {
	partnerSeq, err := s.fetchPartnerSeq(ctx)
	if partnerSeq == 0 || err != nil {
		return err
	}
	// Read the last of those messages again, if it still exists: only a commit allows a purge, and a full stream gets no new
	// message.
	to := max(min(partnerSeq, info.State.LastSeq+1)-1, min(partnerSeq, streams.LastRemovedSeq(info.State)))
	s.mu.Lock()
	defer s.mu.Unlock()
	read := s.cursor.read
	switch {
	case read.Stream != "" && (read.Stream != s.Name || !read.Created.Equal(info.Created)):
		// findResumeSeq reports the change, and reads from the first message that the others have left.
		s.cursor.afterFailoverSkip = true
	case to > read.Seq:
		s.cursor.jumpTo(Position{Stream: s.Name, Created: info.Created, Seq: to})
		s.cursor.afterFailoverSkip = true
	}
	return nil
}

// checkPartnerAhead is called when the reader finds messages missing from seq on. The partner may have purged them while this
// collector was frozen. located is true if nothing was read since findResumeSeq.
func (s *Stream) checkPartnerAhead(ctx context.Context, seq uint64, located bool) error {
	if s.Failover && !located {
		return errPartnerAhead // findResumeSeq decides, and waits if the cluster cannot list a position at the moment
	}
	partnerSeq, err := s.fetchPartnerSeq(ctx)
	if err == nil && partnerSeq >= seq {
		return errPartnerAhead
	}
	return err
}
