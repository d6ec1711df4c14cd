//go:build unix

package changes

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	seed   = flag.Uint64("seed", long.Seed(), "of the first log of TestRandomChanges; it decides what changes, and when who is killed")
	rounds = flag.Int("rounds", long.Sample(8, long.Or(16, 5000)), "how many times TestRandomChanges changes something")
	growth = flag.Int("growth", long.Or(0, 20), "in how many percent of TestRandomChanges' worker kills a buffer of several files is left")
)

// Random settings and files change between kills. At the end every accepted record is in the log once and in order, no
// loss was reported, and the other files equal a model's. A [neighbour] uses the directory too. Each log gets eight rounds,
// which its seed reproduces. If TEST_OLD_COMMANDS is set, those older commands start each log.
func TestRandomChanges(t *testing.T) {
	t.Parallel()
	const each = 8
	for i := range uint64(max(*rounds/each, 1)) {
		s := *seed + i
		t.Run(fmt.Sprintf("seed %d", s), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, s)
			w.server = harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
			w.startCollectors()
			for range 3 {
				w.workers = append(w.workers, w.worker())
			}
			for range each {
				w.round()
			}
			w.finish()
		})
	}
}

// world is one log, its changing settings, and three workers.
type world struct {
	t       *testing.T
	random  *rand.Rand
	server  *harness.Server
	buffers string // the workers' buffer directory
	ledgers string

	collector  *harness.Process
	commands   string // directory of the built commands; initially the old ones, if any
	dir        string
	second     *harness.Process // nil if one collector takes all apps
	secondApps []string         // the apps that the second one takes
	secondDir  string           // the second one's log directory
	backupPath string           // path of a backup of the collector's state
	restored   bool             // that backup was restored
	delivery   string
	fsync      string
	handlers   []string         // DIR is the log directory
	outputs    []checker.Output // their models
	history    *handlerHistory
	killed     bool // the first collector or the master was last ended by a kill

	neighbour *neighbour

	workers []*harness.Worker
	prefix  string

	needsDrain bool // a buffer may have a former prefix, so that no worker adopts it
}

// A change is applied while no collector runs. Only the first four also apply to masters, whose .logbraid holds more than
// the collector's state.
type change struct {
	what string
	do   func(w *world) error
}

var changes = []change{
	{"delivery", func(w *world) error {
		w.delivery = map[string]string{"direct": "stream", "stream": "direct"}[w.delivery]
		return nil
	}},
	{"sync", func(w *world) error { w.fsync = pick(w, "never", "1s", "always"); return nil }},
	{"handlers", func(w *world) error { w.drawHandlers(); return nil }},
	{"journal deleted", func(w *world) error {
		w.loseJournal()
		return os.RemoveAll(filepath.Join(w.dir, ".logbraid", "journal"))
	}},
	{"directory moved", func(w *world) error {
		from := w.dir
		w.dir = filepath.Join(w.t.TempDir(), "logs")
		return os.Rename(from, w.dir)
	}},
	{"state deleted", func(w *world) error {
		w.loseJournal()
		return os.RemoveAll(filepath.Join(w.dir, ".logbraid"))
	}},
	{backUp, func(w *world) error {
		w.backupPath = filepath.Join(w.t.TempDir(), "state")
		return copyFiles(filepath.Join(w.dir, ".logbraid"), w.backupPath)
	}},
	{"old state", func(w *world) error {
		if w.backupPath == "" {
			return nil
		}
		state := filepath.Join(w.dir, ".logbraid")
		if err := os.RemoveAll(state); err != nil {
			return err
		}
		w.restored = true
		w.loseJournal()
		return copyFiles(w.backupPath, state)
	}},
	{"prefix", func(w *world) error { // running workers would publish under a prefix that has no collector
		w.prefix = pick(w, "logs", "test.logs", "logs.test")
		w.needsDrain = true
		for _, one := range w.workers {
			one.Kill()
		}
		return nil
	}},
}

// backUp names the change that requires a graceful stop of the collector.
const backUp = "state kept for later"

// copyFiles copies a directory tree, skipping special files such as sockets.
func copyFiles(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		rel, _ := filepath.Rel(from, path)
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, rel), 0o755)
		case !d.Type().IsRegular():
			return nil
		}
		text, err := os.ReadFile(path)
		return errors.Join(err, os.WriteFile(filepath.Join(to, rel), text, 0o600))
	})
}

func pick[V any](w *world, values ...V) V { return values[w.random.IntN(len(values))] }

var apps = []string{"etl", "trials", "sweep"}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 18)), buffers: t.TempDir(), ledgers: t.TempDir(), prefix: "logs",
		commands: cmp.Or(os.Getenv("TEST_OLD_COMMANDS"), filepath.Dir(harness.Program(t, "collector"))), dir: filepath.Join(t.TempDir(), "logs"),
		secondDir: filepath.Join(t.TempDir(), "logs"), delivery: []string{"direct", "stream"}[seed%2], fsync: "1s", handlers: []string{"json://DIR/app.jsonl"}}
	w.history = new(handlerHistory)
	w.neighbour = newNeighbour(w, seed)
	if os.Getenv("TEST_OLD_COMMANDS") == "" { // those may not know the options
		w.drawHandlers()
	}
	return w
}

// startCollectors starts the collectors with the current settings, and waits until they are collecting.
func (w *world) startCollectors() {
	w.t.Helper()
	w.startFirstCollector()
	w.startSecondCollector()
}

func (w *world) startFirstCollector() {
	w.t.Helper()
	if len(w.secondApps) == 0 {
		w.collector = w.start()
		return
	}
	rest := slices.DeleteFunc(slices.Clone(apps), func(app string) bool { return slices.Contains(w.secondApps, app) })
	w.collector = w.start("--apps", strings.Join(rest, ","))
}

func (w *world) startSecondCollector() {
	w.t.Helper()
	if w.second = nil; len(w.secondApps) > 0 {
		other := *w
		other.dir = w.secondDir
		w.second = other.start("--apps", strings.Join(w.secondApps, ","), "--stream", "LOGS@second")
	}
}

// reassignApps redistributes the apps between the collectors, or gives them all to one, while the workers log. If a killed
// collector had written records without acknowledging them, the other would write them again. So the workers are flushed
// first, and both collectors stop gracefully.
func (w *world) reassignApps() {
	w.t.Helper()
	w.awaitBuffers(len(w.workers))
	for _, one := range w.workers {
		one.Flush()
		one.BeginLog(500)
	}
	w.stop()
	before, next := w.secondApps, [][]string{apps[1:], apps[2:]}
	if w.delivery == "direct" || before == nil { // otherwise the second collector's stream would keep its apps
		next = append(next, nil)
	}
	w.secondApps = pick(w, next...)
	w.t.Logf("change: the second collector takes %v", w.secondApps)
	w.commands = filepath.Dir(harness.Program(w.t, "collector"))
	if len(w.secondApps) < len(before) { // the collector that gives up an app starts first
		w.startSecondCollector()
		w.startFirstCollector()
	} else {
		w.startCollectors()
	}
	for _, one := range w.workers {
		one.WaitLogged()
	}
}

// stop stops the collectors gracefully.
func (w *world) stop() {
	w.t.Helper()
	for _, p := range []*harness.Process{w.collector, w.second} {
		if p != nil {
			w.stopOne(p)
		}
	}
}

// awaitBuffers waits until at most the given number of buffers remain. Any more belong to killed workers.
func (w *world) awaitBuffers(limit int) {
	w.t.Helper()
	if w.needsDrain {
		drain := []string{harness.Program(w.t, "collector"), "drain", "--nats-url", w.server.URL, "--prefix", w.prefix, w.buffers}
		harness.Start(w.t, harness.Command{Name: "drain", Args: drain}).WaitOK()
		w.needsDrain = false
	}
	harness.Until(w.t, "the buffers of killed workers to be delivered", func() bool {
		left, err := filepath.Glob(filepath.Join(w.buffers, "*.ring"))
		return err == nil && len(left) <= limit
	})
}

func (w *world) start(flags ...string) *harness.Process {
	w.t.Helper()
	args := append(w.settings("collector", "run"), "--prefix", w.prefix)
	p := harness.Start(w.t, harness.Command{Name: "collector", Args: append(args, flags...), Env: []string{"LOGBRAID_NATS_URL=" + w.server.URL}})
	harness.Until(w.t, "the collector to collect", func() bool {
		if p.Exited() {
			w.t.Fatalf("the collector refuses: %s", p.Output())
		}
		return strings.Contains(p.Stderr(), "collecting")
	})
	return p
}

// log returns the files of all collectors as one destination.
func (w *world) log() checker.Destination {
	d := checker.Destination{Path: filepath.Join(w.dir, "app.jsonl")}
	d.Files, _ = checker.Generations(d.Path) // there may briefly be none
	second, _ := checker.Generations(filepath.Join(w.secondDir, "app.jsonl"))
	d.Files = append(d.Files, second...)
	return d
}

// settings returns the command line for one start with the current settings.
func (w *world) settings(command ...string) []string {
	command[0] = filepath.Join(w.commands, command[0])
	args := append(command, "--dir", w.dir, "--delivery", w.delivery, "--fsync", w.fsync, "--close-timeout", "5m")
	for _, h := range w.beginPeriod() {
		args = append(args, "--handler", strings.ReplaceAll(h, "DIR", w.dir))
	}
	return args
}

// worker starts a worker with a random app and a random, possibly reused, name.
func (w *world) worker() *harness.Worker {
	w.t.Helper()
	return w.workerWith(harness.WorkerSpec{Ledger: w.ledgers, Serve: true, Burst: 20, Every: time.Millisecond, Payload: 60,
		Levels: []string{"info", "info", "warn"}, Loggers: []string{"etl.load", "etl.sql"}})
}

func (w *world) workerWith(spec harness.WorkerSpec) *harness.Worker {
	w.t.Helper()
	name := fmt.Sprintf("w%d", w.random.IntN(8))
	return harness.StartWorker(w.t, name, spec,
		harness.PlainEnv(w.server.URL, name, "LOGBRAID_APP="+pick(w, apps...), "LOGBRAID_PREFIX="+w.prefix, "LOGBRAID_OVERFLOW=block", "LOGBRAID_BLOCK_TIMEOUT=10m", "LOGBRAID_BUFFER_DIR="+w.buffers))
}

// leaveGrownBuffer kills a worker whose buffer has grown to two or three files while the server was down.
func (w *world) leaveGrownBuffer() {
	w.t.Helper()
	w.server.Kill()
	bulk := w.workerWith(harness.WorkerSpec{Ledger: w.ledgers, Serve: true, Payload: 10_000})
	bulk.Log(1700 + w.random.IntN(1800))
	w.t.Logf("a killed worker leaves %d MiB", bulk.Stats().BufferUsed>>20)
	bulk.Kill()
	w.server.Restart()
}

// A restored journal has an old position in the stream. Nothing proves that the messages purged since then had been read, so
// the verdict may be unknown.
var purgedSinceBackup = regexp.MustCompile(`verdict since the start: unknown: 1 gap in the stream \([^;\n]*\n`)

func (w *world) stopOne(p *harness.Process) {
	w.t.Helper()
	p.Signal(syscall.SIGTERM)
	if p.Wait() != 3 || !w.restored || !purgedSinceBackup.MatchString(p.Stderr()) {
		p.WaitOK()
	}
}

// round kills a worker or the server while the workers log, and changes something before the next collector starts.
func (w *world) round() {
	w.t.Helper()
	if w.random.IntN(8) == 0 {
		w.reassignApps()
		return
	}
	for _, one := range w.workers {
		one.BeginLog(500)
	}
	time.Sleep(time.Duration(w.random.IntN(60)) * time.Millisecond) // randomizes the moment of the kill
	w.neighbour.runTools()
	victim := w.random.IntN(len(w.workers) + 1)
	if victim < len(w.workers) {
		w.workers[victim].Kill()
	} else {
		w.server.Kill()
		w.server.Restart()
	}
	c := pick(w, changes...)
	w.t.Logf("change: %s", c.what)
	w.killed = c.what != backUp && w.random.IntN(3) > 0
	if w.killed {
		w.collector.Kill()
	} else {
		w.stopOne(w.collector)
	}
	if w.second != nil {
		w.second.Kill()
	}
	if victim < len(w.workers) && *growth > 0 && w.random.IntN(100) < *growth {
		w.leaveGrownBuffer() // the victim's successor delivers it
	}
	if err := c.do(w); err != nil {
		w.t.Fatalf("change %s: %v", c.what, err)
	}
	w.neighbour.actBetweenStarts()
	w.commands = filepath.Dir(harness.Program(w.t, "collector"))
	w.startCollectors()
	for i, one := range w.workers {
		if one.Exited() {
			w.workers[i] = w.worker()
		} else {
			one.WaitLogged()
		}
	}
}

// finish stops the workers, the last one only after it has delivered the buffers of killed ones, and checks the log.
func (w *world) finish() {
	w.t.Helper()
	for i, one := range w.workers {
		w.awaitBuffers(len(w.workers) - i)
		if report := one.Finish(); report.Close != "" || report.Dropped != 0 {
			w.t.Errorf("%s: Close %q, dropped %d", one.Name, report.Close, report.Dropped)
		}
	}
	w.neighbour.finishTools()
	accepted, err := checker.ReadLedgers(w.ledgers)
	testutil.Must(w.t, err)
	// Retry: the collector may still be reading the stream, and a file may be compressed while it is read here.
	whole := func() bool {
		report, err := checker.Check(accepted, w.log())
		return err == nil && report.Counts[checker.Lost] == 0
	}
	for end := time.Now().Add(harness.HangTimeout); !whole() && time.Now().Before(end); {
		time.Sleep(20 * time.Millisecond)
	}
	w.stop()
	w.checkOutputs()
	harness.CheckExcept(w.t, w.ledgers, w.log(), checker.OutOfOrder) // the collectors may have taken turns, so the order is checked per log, below
	for _, dir := range []string{w.dir, w.secondDir} {
		one := checker.Destination{Path: filepath.Join(dir, "app.jsonl")}
		if one.Files, _ = checker.Generations(one.Path); len(one.Files) > 0 {
			harness.CheckExcept(w.t, w.ledgers, one, checker.Lost, checker.Accounting)
		}
	}
	w.neighbour.checkExpiry(func() {
		w.startFirstCollector()
		w.stopOne(w.collector)
	})
}
