//go:build unix

package changes

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	verdictRounds = flag.Int("verdict.rounds", 0, "rounds of TestVerdictOfRandomDamage; 0: 16, 200 with CI, 3,000 with TEST_LONG")
	verdictSeed   = flag.Int("verdict.seed", int(long.Seed()), "seed of its first round")
)

// TestVerdictOfRandomDamage takes a log through restarts, handler changes, retention and logrotate. Every other round adds
// real damage, which is sometimes accepted. The verdict is compared with a ledger that shares no code with it. It must not
// be complete if a record of the retained log is missing and not accepted. It must be complete if there was no damage since
// the last acceptance, or if retention has deleted the damaged part.
func TestVerdictOfRandomDamage(t *testing.T) {
	t.Parallel()
	rounds := 16
	if os.Getenv("CI") != "" {
		rounds = 200
	}
	rounds = cmp.Or(*verdictRounds, long.Or(rounds, 3000))
	var harmless, missing, accepted, expired, cuts atomic.Int64
	var running sync.WaitGroup
	slots := make(chan struct{}, 4) // a round mostly waits
	for seed := *verdictSeed; seed < *verdictSeed+rounds; seed++ {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				s := newScenario(t, seed)
				s.run(seed%2 == 0)
				harmless.Add(s.checkedIntact)
				missing.Add(s.checkedMissing)
				accepted.Add(s.acceptances)
				expired.Add(s.expiries)
				cuts.Add(s.powerCuts)
			})
		})
	}
	running.Wait()
	t.Logf("%d verdicts after harmless steps only, %d with records missing; %d power cuts, %d acceptances, %d times complete by retention",
		harmless.Load(), missing.Load(), cuts.Load(), accepted.Load(), expired.Load())
}

// These seeds have rare steps that a short run does not reach.
func TestVerdictOfDamageWithFixedSeeds(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]int{
		"a file of logrotate's outlives the loss's time":       1204,
		"nothing to accept while a copy is cut":                1428,
		"the files of former handlers go with the directory":   2078,
		"a copy was damaged when the acceptance was committed": 2234,
	} {
		t.Run(name, func(t *testing.T) { newScenario(t, seed).run(true) })
	}
}

// A scenario is one round of TestVerdictOfRandomDamage.
type scenario struct {
	*testing.T
	rand     *rand.Rand
	dir, url string
	delivery string
	setup    scenarioSetup
	rotation logrotation
	steps    []string

	collector *collector.Collector // nil: stopped
	workers   []*publisher.Publisher

	// The ledger.
	logged   int
	expected []string // messages that some JSON handler has taken
	expiring bool     // retention may have deleted some
	damaged  bool
	lost     bool // records never reached the files, and the log can detect that
	lostAt   int  // the value of logged at that time
	purged   bool // the stream was purged; sets lost at the next start
	killed   bool // a worker was killed, and its run is open
	unread   bool // the stream may hold more of that run
	damages  []fileDamage
	accepted map[string]bool // messages whose loss was accepted

	checkedIntact, checkedMissing, powerCuts, acceptances, expiries int64
}

// A scenarioSetup is a choice of handlers.
type scenarioSetup struct {
	handlers  []string
	onlyWarn  bool // no JSON file gets info records
	expiring  bool
	logrotate bool
}

var scenarioSetups = []scenarioSetup{
	{handlers: []string{"json://DIR/app.jsonl", "file://DIR/app.log"}, logrotate: true},
	{handlers: []string{"json://DIR/app.jsonl"}, logrotate: true},
	{handlers: []string{"json://DIR/app.jsonl?level=warn", "file://DIR/app.log"}, onlyWarn: true, logrotate: true},
	{handlers: []string{"json://DIR/app.jsonl?rotate=4KiB"}},
	{handlers: []string{"json://DIR/app.jsonl?rotate=8KiB&compress=gzip", "json://DIR/warn.jsonl?level=warn"}},
	{handlers: []string{"json://DIR/app.jsonl?rotate=4KiB&keep=3"}, expiring: true},
	{handlers: []string{"json://DIR/app.jsonl?rotate=4KiB&max_total=16KiB", "json://DIR/warn.jsonl?level=warn"}, expiring: true},
	{handlers: []string{"json://DIR/warn.jsonl?level=warn&rotate=2KiB&keep=2"}, onlyWarn: true, expiring: true},
	{handlers: []string{"json://DIR/{worker}.jsonl?rotate=4KiB"}},
	{handlers: []string{"json://DIR/by/{logger}.jsonl?rotate=4KiB&keep=2"}, expiring: true},
	{handlers: []string{"json://DIR/a.jsonl?logger=a", "json://DIR/rest.jsonl?logger=!a&rotate=4KiB"}},
}

func newScenario(t *testing.T, seed int) *scenario {
	s := &scenario{T: t, rand: rand.New(rand.NewPCG(uint64(seed), 30)), dir: filepath.Join(t.TempDir(), "logs"), delivery: "direct"}
	if s.oneIn(3) {
		s.delivery = "stream"
	}
	s.url = natsserver.Start(t, func(o *server.Options) {
		o.JetStream = s.delivery == "stream"
		o.StoreDir = t.TempDir()
	}).ClientURL()
	s.rotation = logrotation{dated: s.oneIn(2), compress: s.oneIn(2), create: s.oneIn(2), keep: []int{1, 2, 100}[s.rand.IntN(3)]}
	t.Cleanup(func() {
		if s.collector != nil {
			_ = s.collector.Close(context.Background())
		}
		if t.Failed() {
			t.Logf("%s delivery, logrotate %+v:\n%s", s.delivery, s.rotation, strings.Join(s.steps, ""))
		}
	})
	return s
}

func (s *scenario) oneIn(n int) bool { return s.rand.IntN(n) == 0 }

func (s *scenario) trace(what ...any) { s.steps = append(s.steps, fmt.Sprintln(what...)) }

func (s *scenario) run(harm bool) {
	starts := 2 + s.rand.IntN(2)
	harmAt := s.rand.IntN(starts)
	expires := harm && s.oneIn(3) // retention will delete all files, and the handlers do not change
	if expires {
		s.setup = scenarioSetups[[]int{1, 5, 7}[s.rand.IntN(3)]]
		s.rotation.keep = min(s.rotation.keep, 2)
	}
	for n := 0; n < starts || s.purged; n++ {
		if !expires && (n == 0 || s.oneIn(4)) {
			s.setup = scenarioSetups[s.rand.IntN(len(scenarioSetups))]
		}
		kind := -1
		if harm && (n == harmAt || n < starts && !s.damaged && s.acceptances > 0) {
			kind = s.rand.IntN(10)
		}
		s.start()
		s.work()
		switch kind {
		case 0:
			s.deleteActive()
			s.work()
		case 1:
			s.deleteDirectory()
		case 8, 9:
			s.cutPower()
		}
		s.closeWorkers()
		if s.damaged && s.collector != nil && !s.killed && s.oneIn(8) { // verify would wait for the killed one
			s.accept()
		}
		if kind == 2 || kind == 3 && s.delivery == "direct" {
			s.killWorker()
		}
		s.stop()
		if s.oneIn(2) {
			s.logrotate()
		}
		switch {
		case kind == 3 && s.delivery == "stream":
			s.purge()
		case kind > 3 && kind < 8:
			s.damageFiles()
		}
		s.checkVerdict()
		if s.damaged && !s.purged && !s.unread && s.oneIn(3) {
			s.accept()
		}
	}
	if expires && s.damaged {
		s.passRetention()
	}
}

func (s *scenario) start() {
	s.trace("start", s.setup.handlers)
	cfg := collector.Config{Dir: s.dir, Delivery: s.delivery, FSync: "never", ConsoleErr: io.Discard}
	cfg.NATS.URL = s.url
	for _, h := range s.setup.handlers {
		cfg.Handlers = append(cfg.Handlers, strings.ReplaceAll(h, "DIR", s.dir))
	}
	var err error
	s.collector, err = collector.Start(s.Context(), cfg)
	testutil.Must(s, err)
	s.expiring = s.expiring || s.setup.expiring
	s.lost = s.lost || s.purged
	s.purged = false
	s.unread = false
	for i := range s.damages {
		s.damages[i].fresh = false
	}
}

func (s *scenario) stop() {
	if s.collector == nil {
		return
	}
	s.trace("stop")
	testutil.Must(s, s.collector.Close(s.Context()))
	v := s.collector.Stats().Verdict
	if s.collector = nil; !s.damaged && !v.Complete() || s.lossIsRetained() && v.Complete() {
		s.Fatal("the collector says:", v)
	}
}

// work logs from short and long runs, and occasionally runs logrotate.
func (s *scenario) work() {
	for range 2 + s.rand.IntN(4) {
		if len(s.workers) == 0 || s.oneIn(2) {
			s.workers = append(s.workers, s.newWorker())
		}
		w := s.workers[s.rand.IntN(len(s.workers))]
		s.log(w, 1+s.rand.IntN(60))
		s.await(w.Identity().Run, func(r collector.RunStats) bool { return r.Logged >= w.Stats().Logged })
		switch s.rand.IntN(6) {
		case 0, 1:
			s.logrotate()
		case 2:
			s.closeWorkers()
		case 3:
			if !s.damaged {
				s.checkVerdict()
			}
		}
	}
}

func (s *scenario) newWorker(change ...func(*publisher.Config)) *publisher.Publisher {
	cfg := publisher.Config{App: "etl", Worker: fmt.Sprint("w", s.rand.IntN(4)), Buffer: 1 << 20, NoCrashOutput: true, CloseTimeout: harness.HangTimeout}
	cfg.NATS.URL = s.url
	for _, c := range change {
		c(&cfg)
	}
	w, err := publisher.New(cfg)
	testutil.Must(s, err)
	return w
}

func (s *scenario) log(w *publisher.Publisher, n int) {
	s.trace("log", n, w.Identity())
	for range n {
		s.logged++
		msg := fmt.Sprint("record ", s.logged)
		logger := w.Logger([]string{"a", "b"}[s.rand.IntN(2)])
		warn := s.oneIn(3)
		if warn {
			logger.Warn(msg)
		} else {
			logger.Info(msg)
		}
		if warn || !s.setup.onlyWarn {
			s.expected = append(s.expected, msg)
		}
	}
	testutil.Must(s, w.Flush(s.Context()))
}

// await waits until the collector's statistics for a run satisfy done. A stream acknowledges before the collector has
// written.
func (s *scenario) await(run string, done func(collector.RunStats) bool) {
	harness.Until(s, "the collector to catch up", func() bool {
		return slices.ContainsFunc(s.collector.Stats().Runs, func(r collector.RunStats) bool { return r.Run == run && done(r) })
	})
}

func (s *scenario) closeWorkers() {
	for _, w := range s.workers {
		testutil.Must(s, w.Close(s.Context()))
		if w.Stats().Logged > 0 {
			s.await(w.Identity().Run, func(r collector.RunStats) bool { return r.Ended })
		}
	}
	s.workers = nil
}

// killWorker kills a worker that has no buffer file, after it has logged records while no collector was running.
func (s *scenario) killWorker() {
	s.trace("kill a worker")
	var id record.Identity
	w := harness.LaunchWorker(s, "killed", harness.WorkerSpec{Serve: true}, harness.PlainEnv(s.url, "killed"))
	w.WaitReady(&id)
	w.Log(1)
	s.await(id.Run, func(r collector.RunStats) bool { return r.Logged > 0 })
	s.damaged = true
	s.stop()
	w.Log(100)
	w.Kill()
	// A stream may have stored them all.
	s.lost = s.delivery == "direct"
	s.lostAt = s.logged
	s.killed = true
	s.unread = s.delivery == "stream"
}

// purge logs a whole run that the collector has not seen, and purges it from the stream.
func (s *scenario) purge() {
	w := s.newWorker()
	s.log(w, 20)
	testutil.Must(s, w.Close(s.Context()))
	s.trace("purge")
	nc, err := natsclient.Dial(s.url)
	testutil.Must(s, err)
	defer nc.Close()
	js := natsclient.JetStream(nc)
	ctx := testutil.Context(s) // without a deadline nats.go waits only 5 s, which a busy machine can exceed
	stream, err := js.Stream(ctx, "LOGS")
	testutil.Must(s, err)
	testutil.Must(s, stream.Purge(ctx))
	s.damaged = true
	s.purged = true
	s.lostAt = s.logged
}

func (s *scenario) checkVerdict() {
	report, err := verify.Check(s.Context(), []string{s.dir}, verify.Options{})
	testutil.Must(s, err)
	s.trace("verify:", report.Verdict)
	missing := s.lossIsRetained()
	if s.collector == nil && !s.purged {
		there := s.messages(s.jsonFiles()...)
		gone := func(msg string) bool { return !there[msg] && !s.accepted[msg] }
		missing = missing || !s.expiring && slices.ContainsFunc(s.expected, gone)
		for _, w := range s.damages {
			// Once retention has deleted all that was older, it may have reached the damaged file too.
			missing = missing || slices.ContainsFunc(w.messages, gone) && (w.fresh || w.olderExists())
		}
	}
	switch complete := report.Verdict.Complete(); {
	case missing && !s.damaged:
		s.Fatal("records are missing although nothing harmful was done")
	case missing && complete:
		s.Fatal("complete, although records are missing")
	case !s.damaged && !complete:
		s.Fatal("after harmless steps:", report.Verdict)
	case missing:
		s.checkedMissing++
	case !s.damaged:
		s.checkedIntact++
	}
}
