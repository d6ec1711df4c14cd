package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestConsumersAgainstModel runs live, durable and group readers with random filters through short runs, pauses,
// restarts and purges. After each round a reader has every matching record, or a Gap of that round. A Gap has one of
// two causes: an operator's purge while the reader was paused or away, or, for a live reader, a restart of both the
// server and the collector.
func TestConsumersAgainstModel(t *testing.T) {
	n := 2
	if long.Thorough() {
		n = long.Or(10, 500)
	}
	for seed := range cmp.Or(*seeds, n) {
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
	t.addAnalyst("durable", consumer.Config{Durable: "d", ManualCommit: t.rand.IntN(2) == 0}, 1)
	t.addAnalyst("group", consumer.Config{Group: "g"}, 2)
	busy := t.namedWorker("web", "a")
	for range 3 {
		for range 4 {
			t.disturb(testutil.OneOf(t.rand, t.analysts...))
			t.logBatch(busy)
			short := t.namedWorker(testutil.OneOf(t.rand, "web", "etl"), testutil.OneOf(t.rand, "a", "b"))
			for range testutil.OneOf(t.rand, 1, 1, 20) { // more than a reader prefetches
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
	t.trace(kind, "reads", a.senders, "and commits manually:", cfg.ManualCommit)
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
	if p.consumer == nil {
		p.consumer, p.link = t.consumer(p.cfg)
	}
	if p.endLoop != nil {
		return
	}
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	p.endLoop = func() { cancel(); done.Wait() }
	done.Go(func() {
		for rec, err := range p.consumer.Records(ctx) {
			n, _ := rec.Int("n")
			a.mu.Lock()
			if gap, ok := errors.AsType[*consumer.Gap](err); ok {
				a.gaps = append(a.gaps, gap)
			} else if err != nil || !slices.Contains(a.senders, rec.App+"/"+rec.Worker) {
				t.Errorf("%s got %v and error %v, want a record of %v", a.kind, rec, err, a.senders)
			}
			a.got[id{rec.Run, int(n)}] = true
			a.mu.Unlock()
			for p.cfg.ManualCommit && p.consumer.Commit(t.Context()) != nil && t.Context().Err() == nil {
				time.Sleep(time.Second)
			}
		}
	})
}

func (t *consumerTrial) logBatch(k *worker) {
	testutil.Must(t, k.log(1).Flush(t.Context()))
	for _, a := range t.analysts {
		if slices.Contains(a.senders, k.Identity().App+"/"+k.Identity().Worker) {
			a.want = append(a.want, id{k.run(), k.logged})
		}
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

// settleTime covers a reconnect, a redelivery and two checkpoints.
const settleTime = 15 * time.Second

// purge removes all records, once the readers that run have saved a checkpoint after them.
func (t *consumerTrial) purge() {
	last := t.stream().CachedInfo().State.LastSeq // heartbeats follow
	time.Sleep(settleTime)
	t.trace("the operator purges")
	testutil.Must(t, t.stream().Purge(t.Context(), jetstream.WithPurgeSequence(last+1)))
	for _, a := range t.analysts {
		paused := slices.ContainsFunc(a.processes, func(p *analystProcess) bool { return p.endLoop == nil })
		a.mayMiss = a.mayMiss || paused
	}
}

func (t *consumerTrial) finishRound() {
	t.trace("all resume")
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
		a.want, a.gaps, a.mayMiss = nil, nil, false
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
