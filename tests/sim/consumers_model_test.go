package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestConsumersAgainstModel runs live, durable and group readers with random filters through short runs, pauses,
// stalls, kills, restarts and purges. Some are far away, have a relative Since, or store batches, and a store may fail.
// After each round a reader has stored every matching record, or a Gap of that round. A Gap has one of two causes: an
// operator's purge while the reader was paused or away, or, for a live reader, a restart of both the server and the
// collector.
func TestConsumersAgainstModel(t *testing.T) {
	long.Costly(t)
	for seed := range cmp.Or(*seeds, long.Or(6, 500)) {
		seed := uint64(*firstSeed + seed)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			simulateWithoutRetention(t, func(w *world) {
				(&consumerTrial{world: w, rand: rand.New(rand.NewPCG(seed, 1))}).run()
			})
		})
	}
}

// A modelFilter is a filter, and the senders that it lets pass, as app/worker.
type modelFilter struct {
	filter  record.Filter
	senders []string
}

var modelFilters = []modelFilter{
	{record.Filter{}, []string{"web/a", "web/b", "etl/a", "etl/b"}},
	{record.Filter{Apps: []string{"etl"}}, []string{"etl/a", "etl/b"}},
	{record.Filter{Apps: []string{"e*"}}, []string{"etl/a", "etl/b"}},
	{record.Filter{Workers: []string{"b"}}, []string{"web/b", "etl/b"}},
	{record.Filter{Apps: []string{"etl"}, Workers: []string{"a"}}, []string{"etl/a"}},
	{record.Filter{Apps: []string{"silent"}}, nil},
}

// An analyst is one reader or one group, with what the model expects of it in the current round.
type analyst struct {
	modelFilter
	kind      string
	processes []*analystProcess
	want      []id
	mayMiss   bool

	roundTrip time.Duration
	lookBack  time.Duration // Since is so long before each start; 0: no Since
	batchSize int

	mu   sync.Mutex
	got  map[id]bool
	gaps []*consumer.Gap
}

// An analystProcess reads for an analyst.
type analystProcess struct {
	cfg      consumer.Config
	consumer *consumer.Consumer // nil: the process has ended
	link     *link
	endLoop  func() // nil: it is paused

	lastSeq    map[string]uint64 // of each run, since the process started
	stallsNext atomic.Bool       // its next store takes stallTime
	failsNext  atomic.Bool       // its next store fails
	failed     atomic.Bool       // it ends for that
}

func (p *analystProcess) pause() {
	if p.endLoop != nil {
		p.endLoop()
		p.endLoop = nil
	}
}

type consumerTrial struct {
	*world
	rand     *rand.Rand
	analysts []*analyst

	serverRestarted bool // in this round
}

func (t *consumerTrial) run() {
	t.addAnalyst("live", consumer.Config{}, 1)
	t.addAnalyst("second live", consumer.Config{}, 1)
	t.addAnalyst("durable", consumer.Config{Durable: "d"}, 1)
	t.addAnalyst("durable with batches", consumer.Config{Durable: "db", ManualCommit: true}, 1)
	t.addAnalyst("group", consumer.Config{Group: "g"}, 2)
	t.addAnalyst("group with batches", consumer.Config{Group: "gb", ManualCommit: true}, 2)
	busy := t.namedWorker("web", "a")
	for range 3 {
		for range 4 {
			t.disturb(testutil.OneOf(t.rand, t.analysts...))
			t.disturbStore(testutil.OneOf(t.rand, t.analysts...))
			t.logBatch(busy)
			short := t.namedWorker(testutil.OneOf(t.rand, "web", "etl"), testutil.OneOf(t.rand, "a", "b"))
			for range testutil.OneOf(t.rand, 1, 1, 20, 90) { // more than a paused reader prefetches
				t.logBatch(short)
			}
			t.close(short)
			time.Sleep(time.Duration(t.rand.IntN(3000)) * time.Millisecond)
		}
		if t.rand.IntN(2) == 0 {
			t.purge()
		}
		t.finishRound()
	}
}

func (t *consumerTrial) addAnalyst(kind string, cfg consumer.Config, processes int) {
	a := &analyst{kind: kind, modelFilter: testutil.OneOf(t.rand, modelFilters...), got: map[id]bool{}}
	cfg.Filter = a.filter
	a.roundTrip = testutil.OneOf(t.rand, 0, 10*time.Millisecond, farAway)
	a.lookBack = testutil.OneOf(t.rand, 0, time.Second)
	a.batchSize = 1
	if cfg.ManualCommit {
		a.batchSize = testutil.OneOf(t.rand, 5, 17, 100)
	}
	t.trace(kind, "reads", a.senders, "at a round trip of", a.roundTrip, "since", a.lookBack, "in batches of", a.batchSize)
	for range processes {
		p := &analystProcess{cfg: cfg}
		a.processes = append(a.processes, p)
		t.closers = append(t.closers, p.pause)
		t.resume(a, p)
	}
	t.analysts = append(t.analysts, a)
}

// resume starts a process and its loop, where they do not run.
func (t *consumerTrial) resume(a *analyst, p *analystProcess) {
	if p.failed.Swap(false) {
		p.pause()
		p.consumer = nil
	}
	if p.consumer == nil {
		if a.lookBack > 0 {
			p.cfg.Since = time.Now().Add(-a.lookBack)
		}
		p.consumer, p.link = t.distantConsumer(p.cfg, a.roundTrip)
		p.lastSeq = map[string]uint64{}
	}
	if p.endLoop != nil {
		return
	}
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	p.endLoop = func() { cancel(); done.Wait() }
	done.Go(func() {
		for ctx.Err() == nil {
			if !t.readBatch(ctx, a, p) {
				_ = p.consumer.Close()
				return
			}
		}
	})
}

const (
	batchWait = 2 * time.Second
	stallTime = 8 * time.Second // longer than the server waits for an acknowledgement
)

// readBatch reads until a batch is full or batchWait is over, and stores it. It reports false if that fails.
func (t *consumerTrial) readBatch(ctx context.Context, a *analyst, p *analystProcess) bool {
	ctx, cancel := context.WithTimeout(ctx, batchWait)
	defer cancel()
	var batch []id
	for rec, err := range p.consumer.Records(ctx) {
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			a.mu.Lock()
			a.gaps = append(a.gaps, gap)
			a.mu.Unlock()
			continue
		} else if err != nil || !slices.Contains(a.senders, rec.App+"/"+rec.Worker) {
			t.Errorf("%s got %v and error %v, want a record of %v", a.kind, rec, err, a.senders)
			return false
		}
		if last := p.lastSeq[rec.Run]; rec.Seq <= last && p.cfg.Group == "" { // a member also gets what others leave
			t.Errorf("%s got seq %d of run %s after %d", a.kind, rec.Seq, rec.Run, last)
		}
		p.lastSeq[rec.Run] = rec.Seq
		n, _ := rec.Int("n")
		batch = append(batch, id{rec.Run, int(n)})
		if len(batch) == a.batchSize {
			if !t.store(a, p, batch) {
				return false
			}
			batch = nil
		}
	}
	return t.store(a, p, batch)
}

func (t *consumerTrial) store(a *analyst, p *analystProcess, batch []id) bool {
	if len(batch) > 0 && p.stallsNext.Swap(false) {
		time.Sleep(stallTime)
	}
	if len(batch) > 0 && p.failsNext.Swap(false) {
		p.failed.Store(true)
		return false
	}
	a.mu.Lock()
	for _, r := range batch {
		a.got[r] = true
	}
	a.mu.Unlock()
	if p.cfg.ManualCommit {
		_ = p.consumer.Commit(t.Context()) // a failure may only repeat records
	}
	return true
}

func (t *consumerTrial) logBatch(k *worker) {
	size := testutil.OneOf(t.rand, 1, 1, 3)
	testutil.Must(t, k.log(size).Flush(t.Context()))
	for _, a := range t.analysts {
		if slices.Contains(a.senders, k.Identity().App+"/"+k.Identity().Worker) {
			for back := range size {
				a.want = append(a.want, id{k.run(), k.logged - back})
			}
		}
	}
}

func (t *consumerTrial) disturbStore(a *analyst) {
	p := testutil.OneOf(t.rand, a.processes...)
	switch fault := t.rand.IntN(3); {
	case fault == 0 || p.cfg.Durable+p.cfg.Group == "":
		t.trace(a.kind, "will stall")
		p.stallsNext.Store(true)
	case fault == 1:
		t.trace(a.kind, "will fail to store")
		p.failsNext.Store(true)
	case p.consumer != nil:
		t.trace(a.kind, "is killed")
		p.link.cut(time.Hour)
		p.failsNext.Store(true) // its batch is lost
		p.pause()
		_ = p.consumer.Close() // the server does not hear of it
		p.consumer = nil
	}
}

func (t *consumerTrial) disturb(a *analyst) {
	p := testutil.OneOf(t.rand, a.processes...)
	switch t.rand.IntN(10) {
	case 0:
		t.reconfigure(t.settings)
		for _, live := range t.analysts[:2] {
			live.mayMiss = t.serverRestarted
		}
	case 1:
		time.Sleep(2 * time.Second) // the collector must have seen a live reader to remember it
		t.restartServer(time.Second, false)
		t.serverRestarted = true
	case 2:
		t.trace(a.kind, "is cut off")
		p.link.cut(3 * time.Second)
	default:
		t.trace(a.kind, "pauses")
		p.pause()
		canEnd := p.consumer != nil && p.cfg.Durable+p.cfg.Group != ""
		if canEnd && t.rand.IntN(2) == 0 {
			t.trace(a.kind, "ends")
			testutil.Must(t, p.consumer.Close())
			p.consumer = nil
		}
	}
}

// settleTime covers a reconnect, a stall, a redelivery, a backlog of commits and two checkpoints.
const settleTime = 25 * time.Second

// purge removes all records, once the readers that run have saved a checkpoint after them.
func (t *consumerTrial) purge() {
	last := t.stream().CachedInfo().State.LastSeq // heartbeats follow
	time.Sleep(settleTime)
	t.trace("the operator purges")
	testutil.Must(t, t.stream().Purge(t.Context(), jetstream.WithPurgeSequence(last+1)))
	for _, a := range t.analysts {
		paused := slices.ContainsFunc(a.processes, func(p *analystProcess) bool { return p.endLoop == nil || p.failed.Load() })
		a.mayMiss = a.mayMiss || paused
	}
}

func (t *consumerTrial) finishRound() {
	t.trace("all resume")
	for _, a := range t.analysts {
		for _, p := range a.processes {
			p.failsNext.Store(false)
		}
	}
	synctest.Wait() // for a store that is failing just now
	for _, a := range t.analysts {
		for _, p := range a.processes {
			t.resume(a, p)
		}
	}
	t.logBatch(t.workers[0]) // reveals a hole in the run that spans the rounds
	time.Sleep(settleTime)
	for _, a := range t.analysts {
		a.mu.Lock()
		if missed := slices.DeleteFunc(a.want, a.accountsForLocked); len(missed) > 0 {
			t.Errorf("%s lacks %v, want them or a gap that covers them; its gaps: %v", a.kind, missed, a.gaps)
		}
		if len(a.gaps) > 0 && !a.mayMiss {
			t.Errorf("%s got gaps %v, want none", a.kind, a.gaps)
		}
		a.want = nil
		a.gaps = nil
		a.mayMiss = false
		a.mu.Unlock()
	}
	t.serverRestarted = false
	if t.Failed() {
		t.FailNow()
	}
}

func (a *analyst) accountsForLocked(r id) bool {
	return a.got[r] || slices.ContainsFunc(a.gaps, func(g *consumer.Gap) bool {
		inRange := g.First <= uint64(r.n) && uint64(r.n) <= g.Last
		return g.Err != nil || g.Run == r.run && inRange
	})
}
