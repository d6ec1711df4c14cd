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
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// failover is stream delivery for collectors that share one stream and its partitions. The collector that holds the claim reads
// the stream. The others are standbys: they probe the claim, and take over when a probe gets no reply.
//
// A collector that was frozen or disconnected still holds its claim when it comes back. So the active collector keeps
// contesting the claim, and the older claim gives way. Until then both write, which may duplicate records but loses none; see
// the type partner.
type failover struct {
	*partitioned
	template *claim // each takeover acquires a copy
	pair     string // the suffix of the claim reply of a collector with the same settings
	turns    tasks
	held     *claim // nil while standing by; owned by Start, then by alternate

	mu      sync.Mutex
	active  bool
	problem error // why this collector could not take over
}

const (
	// contestEvery is the interval between two probes or contests of the claim.
	contestEvery = time.Second
	// retakeAfter is the delay after a takeover has failed.
	retakeAfter = 5 * time.Second
)

func newFailover(p *partitioned, template *claim) *failover {
	pair := fmt.Sprintf(", partitions %s, failover on stream %s", p.Partitions, p.stream.Name)
	template.who = strings.TrimSuffix(template.who, ", partitions "+p.Partitions.String()) + pair
	return &failover{partitioned: p, template: template, pair: pair}
}

// Start implements Source. If another collector holds the claim, it succeeds and this one becomes a standby.
func (f *failover) Start(ctx context.Context, at Position) error {
	err := f.take(ctx, at)
	if taken, ok := errors.AsType[*TakenError](err); ok {
		f.announce(taken)
	} else if err != nil {
		return err
	}
	f.turns.begin(func(ctx context.Context) { f.alternate(ctx, at) }, f.watchSettings)
	return nil
}

// Stop implements Source. The claim ends with the connection, after the last commit.
func (f *failover) Stop(ctx context.Context) error {
	f.turns.stop()
	return f.partitioned.Stop(ctx)
}

// alternate switches between active and standby until ctx ends. at is the log's position at the start.
func (f *failover) alternate(ctx context.Context, at Position) {
	for backoff.Wait(ctx, contestEvery) {
		if !f.stream.nc.IsConnected() {
			continue
		}
		if f.held != nil {
			if taken, ok := errors.AsType[*TakenError](f.held.contest(ctx)); ok {
				f.yield(ctx)
				f.announce(taken)
			}
			continue
		}
		err := f.template.probe(ctx)
		if taken, ok := errors.AsType[*TakenError](err); ok {
			f.setProblem(f.checkPartner(taken))
		} else if err == nil {
			f.takeOver(ctx, at)
		}
	}
}

func (f *failover) takeOver(ctx context.Context, at Position) {
	err := f.take(ctx, at)
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*TakenError)) {
		f.setProblem(fmt.Errorf("cannot take over: %w", err))
		backoff.Wait(ctx, retakeAfter)
	}
}

// take acquires the claim and starts reading. After an error the collector is a standby.
func (f *failover) take(ctx context.Context, at Position) error {
	// The lesser name wins, and this name makes that the later claim. A wrong clock only changes which of the two continues.
	f.held = f.template.named(fmt.Sprintf("%016x%s", math.MaxInt64-time.Now().UnixNano(), rand.Text()))
	err := f.held.acquire(ctx)
	if err == nil {
		f.setActive(true)
		f.setProblem(nil)
		err = f.partitioned.Start(ctx, at)
	}
	if err != nil {
		f.yield(ctx)
	}
	return err
}

// yield stops reading, and releases the claim. Queued messages are still written.
func (f *failover) yield(ctx context.Context) {
	f.suspend(ctx)
	f.held.withdraw()
	f.held = nil
	f.setActive(false)
}

func (f *failover) announce(taken *TakenError) {
	fields := []any{"partitions", f.Partitions.String(), "stream", f.stream.Name, "active", taken.By}
	f.Note("standing by", fields...)
	f.Diagnostics.Info("standing by", fields...)
	f.setProblem(f.checkPartner(taken))
}

// checkPartner returns an error if the claim's holder has other settings, so that this collector could not replace it.
func (f *failover) checkPartner(taken *TakenError) error {
	if strings.HasSuffix(taken.By, f.pair) {
		return nil
	}
	return fmt.Errorf("standing by for a collector with other settings (%s): both need LOGBRAID_FAILOVER, and the same LOGBRAID_STREAM and LOGBRAID_PARTITIONS", taken.By)
}

func (f *failover) setActive(active bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.active = active
}

// setProblem logs a problem when it changes.
func (f *failover) setProblem(err error) {
	f.mu.Lock()
	before := f.problem
	f.problem = err
	f.mu.Unlock()
	if err != nil && (before == nil || before.Error() != err.Error()) {
		f.Diagnostics.Warn("failover is not ready", "error", err)
	}
}

func (f *failover) state() (active bool, problem error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.active, f.problem
}

// CatchUp implements Source. A standby has nothing to read.
func (f *failover) CatchUp(ctx context.Context) error {
	if active, _ := f.state(); !active {
		return nil
	}
	return f.partitioned.CatchUp(ctx)
}

// Stats implements Source. A standby does not query the stream.
func (f *failover) Stats() *Stats {
	if active, _ := f.state(); !active {
		return nil
	}
	return f.partitioned.Stats()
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
		found := f.stream.differences(st.CachedInfo().Config)
		if found != "" && found != reported {
			f.Diagnostics.Warn("this standby's stream settings differ; a takeover may change the stream", "stream", f.stream.Name, "differences", found)
		}
		reported = found
	}
}

// differences describes the settings that a start would change in a stream; "" if there are none.
func (o StreamOptions) differences(have jetstream.StreamConfig) string {
	want := o.config()
	want.Subjects = have.Subjects // checkPartner compares the partitions
	if o.OnDisk > 0 && have.MaxBytes > 0 {
		want.MaxBytes = min(want.MaxBytes, have.MaxBytes) // free disk space may have capped the same setting
	}
	want, _ = o.adapted(have, want, false)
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
// alone, and always writes its mark first. So a mark at N guarantees that each message up to N is in one of the logs, or that
// one of them has reported the gap. A collector that takes over continues at the highest mark. Messages that are missing beyond
// it are a gap, as for any collector.

var errOvertaken = errors.New("another collector has already written the next messages")

// partnerSeq returns the highest mark of the other logs; 0 without failover.
func (s *Stream) partnerSeq(ctx context.Context) (seq uint64, err error) {
	if !s.Failover {
		return 0, nil
	}
	consumers, err := s.consumers(ctx)
	eachMark(consumers, func(name string, mark map[string]string) {
		if theirs, _ := strconv.ParseUint(mark[markAt], 10, 64); name != s.marks.name {
			seq = max(seq, theirs)
		}
	})
	return seq, err
}

// skipPartnerMessages moves the position past the messages that other logs hold. info must have been fetched before the call;
// otherwise it could show a purge that is newer than the marks.
func (s *Stream) skipPartnerMessages(ctx context.Context, info *jetstream.StreamInfo) error {
	partnerSeq, err := s.partnerSeq(ctx)
	if partnerSeq == 0 || err != nil {
		return err
	}
	// Read the last of those messages again, if it still exists: only a commit allows a purge, and a full stream gets no new
	// message.
	to := max(min(partnerSeq, info.State.LastSeq+1)-1, min(partnerSeq, streams.LastRemovedSeq(info.State)))
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.at.Stream != "" && (s.at.Stream != s.Name || !s.at.Created.Equal(info.Created)):
		s.skipped = true // locate reports the change, and reads from the first message that the others have left
	case to > s.at.Seq:
		s.reading++
		s.at = Position{Stream: s.Name, Created: info.Created, Seq: to}
		s.done, s.skipped = s.at, true
	}
	return nil
}

// checkOvertaken is called when the reader finds messages missing from seq on. The partner may have purged them while this
// collector was frozen. located is true if nothing was read since locate.
func (s *Stream) checkOvertaken(ctx context.Context, seq uint64, located bool) error {
	if s.Failover && !located {
		return errOvertaken // locate decides, and waits if the cluster cannot list a mark at the moment
	}
	partnerSeq, err := s.partnerSeq(ctx)
	if err == nil && partnerSeq >= seq {
		return errOvertaken
	}
	return err
}
