package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An id names a record of the ledger.
type id struct {
	run string
	n   int
}

// A reader simulates a program that stores a consumer's records. A durable one occasionally fails on a record and restarts.
type reader struct {
	name string
	cfg  consumer.Config
	rand *rand.Rand
	stop func()

	mu      sync.Mutex
	stored  map[id]bool
	gaps    int
	failure error
}

func newReader(name string, cfg consumer.Config, seed uint64) *reader {
	return &reader{name: name, cfg: cfg, rand: rand.New(rand.NewPCG(seed, 7)), stored: map[id]bool{}}
}

// errFailed is the program's own failure.
var errFailed = errors.New("the database is locked")

// follow reads over NATS until stop. It returns once the first consumer has started.
func (r *reader) follow(w *world) {
	ctx, cancel := context.WithCancel(w.Context())
	c, err := consumer.Start(ctx, r.cfg)
	testutil.Must(w, err)
	var done sync.WaitGroup
	r.stop = func() { cancel(); done.Wait() }
	done.Go(func() {
		for err == nil {
			if err = r.read(ctx, c); errors.Is(err, errFailed) {
				c, err = consumer.Start(ctx, r.cfg)
			}
			if ctx.Err() != nil {
				if c != nil {
					_ = c.Close()
				}
				return
			}
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failure = err
	})
}

// readOnce is one run of a program that reads a directory. It reports whether it reached the end.
func (r *reader) readOnce(w *world) bool {
	c, err := consumer.Start(w.Context(), r.cfg)
	testutil.Must(w, err)
	if err = r.read(w.Context(), c); !errors.Is(err, errFailed) {
		testutil.Must(w, err)
	}
	return err == nil
}

// read runs one consumer until it ends. It checks that each run's records arrive in order, with a Gap for any that are
// skipped.
func (r *reader) read(ctx context.Context, c *consumer.Consumer) error {
	defer c.Close()
	var batch []id
	store := func() {
		r.mu.Lock()
		for _, record := range batch {
			r.stored[record] = true
		}
		r.mu.Unlock()
		if batch = nil; r.cfg.ManualCommit {
			_ = c.Commit(ctx) // if this fails, the records are redelivered
		}
	}
	last := map[string]uint64{}
	for more := true; more && ctx.Err() == nil; store() {
		loop, cancel := context.WithCancel(ctx)
		if more = r.cfg.ManualCommit && r.cfg.Dir == ""; more {
			time.AfterFunc(3*time.Second, cancel) // bounds how long a batch waits to be stored
		}
		defer cancel()
		for rec, err := range c.Records(loop) {
			if gap, ok := errors.AsType[*consumer.Gap](err); ok {
				r.mu.Lock()
				r.gaps++
				r.mu.Unlock()
				last[gap.Run] = max(last[gap.Run], gap.Last)
				continue
			} else if err != nil {
				return err
			}
			if before := last[rec.Run]; before > 0 && rec.Seq != before+1 {
				return fmt.Errorf("seq %d of run %s follows %d without a gap", rec.Seq, rec.Run, before)
			}
			last[rec.Run] = rec.Seq
			if r.cfg.Durable != "" && r.rand.IntN(60) == 0 {
				return errFailed
			}
			if n, ok := rec.Int("n"); ok {
				batch = append(batch, id{rec.Run, int(n)})
			}
			if !r.cfg.ManualCommit || len(batch) == 20 {
				store()
			}
		}
	}
	return nil
}

// findMissing returns one of the records that the reader has not stored.
func (r *reader) findMissing(records map[id]bool) (record id, lacks bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for record := range records {
		if !r.stored[record] {
			return record, true
		}
	}
	return id{}, false
}

func (r *reader) state() (gaps int, failure error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.gaps, r.failure
}
