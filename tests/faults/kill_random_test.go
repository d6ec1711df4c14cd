//go:build unix

package faults

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

var seed = flag.Uint64("seed", long.Seed(), "decides which process is killed and when, and when the power is cut")

// Workers, collector, server and master are killed under load, one at a time or all at once. Nothing may be lost, written twice, out of
// order or torn, in any file of the handlers that the seed draws.
func TestKilledUnderLoad(t *testing.T) {
	t.Parallel()
	for i := range long.Or(uint64(8), 40) {
		s := *seed + i
		delivery, layout := []string{"stream", "direct"}[s/2%2], []string{"embedded", "external"}[s%2]
		t.Run(fmt.Sprintf("%s %s seed %d", delivery, layout, s), func(t *testing.T) {
			if i > 1 {
				long.Costly(t)
			}
			grows := i > 3
			if grows {
				long.Full(t)
			}
			r := newKillRig(t, delivery, layout, s)
			for n := range long.Or(long.Sample(1, 2)*len(r.victims), 50) {
				if grows && n%25 == 1 {
					r.killGrownBuffer()
				}
				r.cycle()
			}
			r.finish()
		})
	}
}

// component is a process that receives the workers' records: a server, collector or master.
type component interface {
	Kill()
	Relaunch() // without waiting until it is ready
	Restart()
	Join(*harness.Group)
}

// killRig is one log, three workers, and everything between them.
type killRig struct {
	*harness.Rig
	random     *rand.Rand
	group      *harness.Group
	workers    []*harness.Worker
	successors []*harness.Worker // of killGrownBuffer's workers; they only deliver
	names      []string          // of the components, in start order
	components map[string]component
	victims    []string // killed in turn, in an order that the seed chooses
	cycles     int
	outputs    []checker.Output
}

const records = 2000 // per goroutine and cycle

func newKillRig(t *testing.T, delivery, layout string, seed uint64) *killRig {
	r := &killRig{random: rand.New(rand.NewPCG(seed, 3)), group: harness.NewGroup(t)}
	dir := t.TempDir()
	// Small files and compression, so that kills hit rotations too.
	rotation := "rotate=1MiB&keep=100000&compress=" + pick(r, "none", "gzip", "zstd")
	handlers, outputs := checker.DrawOutputs(r.random, dir, rotation)
	r.outputs = outputs
	fsync, maxBytes := pick(r, "never", "1s", "always"), int64(pick(r, 0, 4<<20)) // a 4 MiB stream fills up repeatedly
	t.Logf("%s, FSYNC=%s, stream of %d bytes", handlers, fsync, maxBytes)
	if layout == "embedded" {
		r.Rig = harness.Embedded(t, harness.MasterSpec{Dir: dir, Handlers: handlers, FSync: fsync, Delivery: delivery, MaxBytes: maxBytes}, harness.InGroup(r.group))
		r.names, r.components = []string{"master"}, map[string]component{"master": r.Master}
	} else {
		server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()}, harness.InGroup(r.group))
		r.Rig = harness.ExternalWithServer(server, harness.CollectorSpec{Dir: dir, Handlers: handlers, FSync: fsync, Delivery: delivery, MaxBytes: maxBytes}, harness.InGroup(r.group))
		r.names, r.components = []string{"server", "collector"}, map[string]component{"server": server, "collector": r.Collector}
	}
	for i := range 3 {
		name := fmt.Sprintf("w%d", i+1)
		spec := harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Goroutines: 1 + i%2, Burst: 40, Every: time.Millisecond, Payload: 80,
			Levels: []string{"info", "info", "info", "info", "warn"}, Loggers: []string{"etl.load", "etl.sql"},
			FrontEnd: []string{"native", "slog", "logrus"}[i]}
		batchWait := "LOGBRAID_BATCH_WAIT=" + pick(r, "", "20ms", "100ms", "250ms")
		t.Logf("%s: %s", name, batchWait)
		r.workers = append(r.workers, harness.StartWorker(t, name, spec, harness.InGroup(r.group),
			r.Env(name, batchWait, "LOGBRAID_BUFFER_DIR="+r.Buffers, "LOGBRAID_BATCH_COMPRESSION="+[]string{"none", "s2"}[i%2])))
	}
	r.victims = append([]string{"worker", "all"}, r.names...)
	r.random.Shuffle(len(r.victims), func(i, j int) { r.victims[i], r.victims[j] = r.victims[j], r.victims[i] })
	return r
}

func pick[V any](r *killRig, values ...V) V { return values[r.random.IntN(len(values))] }

// cycle has each worker log its records, and kills the next victim partway through. It waits for the log calls to return, but
// not for their records to be written, so kills also hit the resending and draining that earlier kills caused.
func (r *killRig) cycle() {
	before := r.LedgerBytes()
	for _, w := range r.workers {
		w.BeginLog(records)
	}
	share := int64(r.random.Float64() * 0.9 * 20 * records * 3) // a ledger line has about twenty bytes
	harness.Until(r.T, "the workers to log", func() bool { return r.LedgerBytes()-before >= share })
	victim := r.victims[r.cycles%len(r.victims)]
	r.cycles++
	var killed []*harness.Worker
	switch victim {
	case "all":
		r.group.Kill()
		for _, name := range r.names {
			r.components[name].Kill() // the group is already killed; this only waits for the exit
		}
		for _, w := range r.workers {
			w.Kill()
		}
		r.group, killed = harness.NewGroup(r.T), r.workers
		for _, name := range r.names {
			r.components[name].Join(r.group)
			r.components[name].Restart()
		}
	case "worker":
		killed = []*harness.Worker{pick(r, r.workers...)}
		killed[0].Kill()
	default:
		r.components[victim].Kill()
		if r.random.IntN(4) == 0 { // kill it again during startup
			r.components[victim].Relaunch()
			time.Sleep(time.Duration(r.random.IntN(60)) * time.Millisecond) // randomizes the moment of the kill
			r.components[victim].Kill()
		}
		r.components[victim].Restart()
	}
	for _, w := range killed {
		w.Join(r.group)
		w.Restart()
	}
	for _, w := range r.workers {
		if !slices.Contains(killed, w) {
			w.WaitLogged()
		}
	}
}

// killGrownBuffer lets a new worker's buffer grow in an outage, and kills that worker while the buffer grows or shrinks. The
// kills of the next cycles hit the delivery of the rest.
func (r *killRig) killGrownBuffer() {
	name := fmt.Sprint("bulk", r.cycles)
	spec := harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Goroutines: 2, Payload: 10_000}
	w := harness.StartWorker(r.T, name, spec, r.Env(name, "LOGBRAID_BUFFER_DIR="+r.Buffers))
	for _, name := range r.names {
		r.components[name].Kill()
	}
	w.Log(750) // almost the first file
	before := r.LedgerBytes()
	w.BeginLog(1000) // into the third
	if pick(r, "grows", "shrinks") == "grows" {
		share := int64(r.random.Float64() * 0.9 * 20 * 2000)
		harness.Until(r.T, "the buffer to grow", func() bool { return r.LedgerBytes()-before >= share })
		w.Kill()
	} else {
		w.WaitLogged()
	}
	for _, name := range r.names {
		r.components[name].Restart()
	}
	if !w.Exited() {
		left := r.random.Uint64N(3500)
		harness.Until(r.T, "the buffer to shrink", func() bool { return w.Stats().Buffered <= left })
		w.Kill()
	}
	w.Restart()
	r.successors = append(r.successors, w)
}

// finish stops the workers, drains the buffers of dead ones, and checks the log and the collector's counters.
func (r *killRig) finish() {
	r.Finish(append(r.workers, r.successors...)...)
	if r.Master == nil { // a master drains them automatically
		ctx, cancel := context.WithTimeout(context.Background(), harness.HangTimeout)
		defer cancel()
		report, err := sender.Drain(ctx, sender.DrainConfig{Dir: r.Buffers, Target: sender.Target{NATS: natsconn.Config{URL: r.Server.URL}}})
		if err != nil || report.InUse > 0 || len(report.Unreadable) > 0 {
			r.T.Errorf("drain: %v: %+v", err, report)
		}
	}
	r.WaitDrained()
	harness.WaitRunsEnded(r.T, r.Collector.Stats)
	r.Logs = r.Logs[:1] // the ledgers check app.jsonl, and the model derives the other files from it
	r.Check()
	lines, err := checker.CheckOutputs(r.Dir, checker.Period{Witness: r.outputs[0].Name, Outputs: r.outputs[1:]})
	if err != nil {
		r.T.Errorf("the files differ from the model: %v", err)
	}
	r.T.Logf("compared %d lines with the model", lines)
	r.T.Logf("%d kills of %s", r.cycles, strings.Join(r.victims, ", "))
}
