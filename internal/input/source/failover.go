package source

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"
)

// failover is stream delivery for collectors that share one stream and its partitions. The one that holds the claim reads.
// The others stand by, and ask for the claim until nobody answers.
//
// A collector that was frozen or cut off still holds its claim when it returns. So the active one keeps asking too, and
// the older claim gives way. Until then both write, which duplicates records and loses none: see partner.go.
type failover struct {
	*partitioned
	template *claim // each turn stakes a copy
	pair     string // what the answer of a collector with the same settings ends in
	turns    tasks
	held     *claim // nil while standing by; owned by Start, then by alternate

	mu      sync.Mutex
	active  bool
	problem error // why this collector could not take over
}

const (
	// contestEvery is the pause between two questions for the claim.
	contestEvery = time.Second
	// retakeAfter is the pause after a takeover that was refused.
	retakeAfter = 5 * time.Second
)

func newFailover(p *partitioned, template *claim) *failover {
	pair := fmt.Sprintf(", partitions %s, failover on stream %s", p.Partitions, p.stream.Name)
	template.who = strings.TrimSuffix(template.who, ", partitions "+p.Partitions.String()) + pair
	return &failover{partitioned: p, template: template, pair: pair}
}

// Start implements Source. It also returns when another collector holds the claim.
func (f *failover) Start(ctx context.Context, at Position) error {
	err := f.take(ctx, at)
	if taken, ok := errors.AsType[*TakenError](err); ok {
		f.announce(taken)
	} else if err != nil {
		return err
	}
	f.turns.begin(func(ctx context.Context) { f.alternate(ctx, at) })
	return nil
}

// Stop implements Source. The claim ends with the connection, after the last commit.
func (f *failover) Stop(ctx context.Context) error {
	f.turns.stop()
	return f.partitioned.Stop(ctx)
}

// alternate changes the role until ctx ends. at is the log's position at the start.
func (f *failover) alternate(ctx context.Context, at Position) {
	for pause(ctx, contestEvery) {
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
		pause(ctx, retakeAfter)
	}
}

// take stakes the claim and begins to read. After an error the collector stands by.
func (f *failover) take(ctx context.Context, at Position) error {
	// The lesser name wins, so the later claim does. A wrong clock only changes which of the two goes on.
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

// yield stops reading, and gives up the claim. What is in the queue is still written.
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

// checkPartner returns an error if the holder of the claim is not one whose work this collector could continue.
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

// Stats implements Source. A standby does not look at the stream.
func (f *failover) Stats() *Stats {
	if active, _ := f.state(); !active {
		return nil
	}
	return f.partitioned.Stats()
}
