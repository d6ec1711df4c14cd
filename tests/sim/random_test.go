package sim

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	seeds     = flag.Int("seeds", 0, "how many seeds TestSimulation runs; 0: 8, 50 with CI, 5,000 with TEST_LONG")
	firstSeed = flag.Int("seed", int(long.Seed()), "the first of them")
)

// TestSimulation randomly cuts links, restarts the collector and the server, replaces the stream, fills the disk, kills
// workers and moves to a new log directory. Afterwards every record must be in the files once and in order, or the verdict
// must report that some are missing. All sources of a verdict must agree, and consumers must have stored everything that
// they should.
func TestSimulation(t *testing.T) {
	n := 8
	if os.Getenv("CI") != "" {
		n = 50
	}
	for seed := range cmp.Or(*seeds, long.Or(n, 5000)) {
		seed := uint64(*firstSeed + seed)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			simulate(t, []string{"direct", "stream"}[seed%2], "", func(w *world) {
				(&trial{world: w, rand: rand.New(rand.NewPCG(seed, 0)), seed: seed}).run()
			})
		})
	}
}

// A trial is the simulation of one seed.
type trial struct {
	*world
	rand *rand.Rand
	seed uint64

	follower *reader            // reads over NATS
	sinks    map[string]*reader // by directory
	before   map[string]int     // by run, how many records were logged before the current stream was created
	accepted []id
}

func (t *trial) run() {
	t.sinks, t.before = map[string]*reader{}, map[string]int{}
	cfg := consumer.Config{Delivery: t.delivery, NATS: t.newLink().config()}
	if kind := t.rand.IntN(3); t.delivery == "stream" && kind > 0 {
		cfg.Since, cfg.Durable, cfg.ManualCommit = time.Unix(0, 0), "sink", kind == 2
	}
	t.follower = newReader("the follower", cfg, t.seed)
	t.follower.follow(t.world)
	defer t.follower.stop()
	t.newWorker()
	t.newWorker()
	for range 10 {
		for _, k := range t.liveWorkers() {
			k.log(t.rand.IntN(8))
		}
		time.Sleep(t.randomDuration(20 * time.Millisecond)) // so that a fault can hit the middle of a batch
		t.injectFault()
		time.Sleep(t.randomDuration(time.Second))
	}
	for _, k := range t.liveWorkers() {
		k.log(3)
	}
	t.check()
	t.checkReaders()
	for _, k := range t.liveWorkers() {
		t.close(k)
	}
	t.flush()
	t.stopCollector()
	t.checkLedger()
}

func (t *trial) randomDuration(d time.Duration) time.Duration {
	return time.Duration(t.rand.Int64N(int64(d))).Round(time.Millisecond)
}

func (t *trial) liveWorkers() []*worker {
	return slices.DeleteFunc(slices.Clone(t.workers), func(k *worker) bool { return !k.isAlive() })
}

func (t *trial) injectFault() {
	some := t.liveWorkers()[t.rand.IntN(len(t.liveWorkers()))]
	switch t.rand.IntN(20) {
	case 0, 1, 2, 3:
		i, d := t.rand.IntN(len(t.links)), t.randomDuration(8*time.Second)
		if t.rand.IntN(8) == 0 {
			d += 17 * time.Second // a worker vanishes and comes back
		}
		t.trace("link", i, "is cut for", d)
		t.links[i].cut(d)
	case 4, 5:
		t.stopCollector()
		some.log(5)
		time.Sleep(t.randomDuration(3 * time.Second))
		t.startCollector()
	case 6:
		t.restartServer(t.randomDuration(2*time.Second), false)
	case 7, 8:
		t.restartServer(t.randomDuration(2*time.Second), true)
		for _, k := range t.workers {
			t.before[k.run()] = k.logged
		}
	case 9:
		t.trace("the disk is full")
		t.disk.full.Store(true)
		some.log(5)
		time.Sleep(t.randomDuration(2 * time.Second))
		t.disk.full.Store(false)
	case 10, 11:
		if len(t.sockets) > 0 {
			t.nextDirectory()
		}
	case 12:
		t.kill(some.log(2))
		t.newWorker()
	case 13:
		t.close(some)
		t.newWorker()
	case 14:
		if t.damaged {
			t.accept()
		}
	case 15, 16, 17:
		t.sink(t.socket.dir).readOnce(t.world)
	}
}

func (t *trial) sink(dir string) *reader {
	if t.sinks[dir] == nil {
		t.sinks[dir] = newReader("the sink of "+dir, consumer.Config{Dir: dir, Durable: "sink", ManualCommit: t.rand.IntN(2) == 0}, t.seed)
	}
	return t.sinks[dir]
}

func (t *trial) accept() {
	t.check()
	report, _, err := commands.AcceptFindings(t.Context(), t.dirs, "tester", "known", verify.Options{})
	testutil.Must(t, err)
	t.trace("accepted:", report.Verdict)
	if !t.agreedVerdict(t.dirs...).Complete() {
		t.Fatal("not complete after accepting")
	}
	t.accepted, t.damaged = t.missingRecords(), false
}

func (t *trial) check() {
	t.quiesce()
	if len(t.dirs) > 1 {
		t.agreedVerdict(t.socket.dir)
	}
	t.checkLedger()
}

func (t *trial) checkLedger() {
	v := t.agreedVerdict(t.dirs...)
	missing := slices.DeleteFunc(t.missingRecords(), func(record id) bool { return slices.Contains(t.accepted, record) })
	switch {
	case len(missing) > 0 && v.Complete():
		t.Fatal("complete, although these are missing:", missing)
	case !t.damaged && !v.Complete():
		t.Fatal("after harmless faults:", v)
	}
}

func (t *trial) checkReaders() {
	all := map[id]bool{}
	for _, dir := range t.dirs {
		sink, written := t.sink(dir), t.writtenRecords(dir)
		for !sink.readOnce(t.world) {
		}
		if record, lacks := sink.findMissing(written); lacks || len(sink.stored) != len(written) {
			t.Fatalf("%s has stored %d of %d records, and not %v", sink.name, len(sink.stored), len(written), record)
		}
		maps.Copy(all, written)
	}
	if t.delivery == "stream" {
		later := maps.Clone(all)
		maps.DeleteFunc(later, func(record id, _ bool) bool { return record.n <= t.before[record.run] })
		t.until("the follower to have all of the present stream", func() bool {
			_, failure := t.follower.state()
			testutil.Must(t, failure)
			_, lacks := t.follower.findMissing(later)
			return !lacks
		})
	}
	if t.follower.cfg.Durable == "" { // a durable consumer that was down cannot detect that its stream was replaced
		t.until("the follower to have all records, or a gap", func() bool {
			gaps, failure := t.follower.state()
			testutil.Must(t, failure)
			_, lacks := t.follower.findMissing(all)
			return !lacks || gaps > 0
		})
	}
}
