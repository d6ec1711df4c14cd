package faults

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// What a round stops.
const (
	wholeJob   = "whole job"  // as in a frozen container
	ctrlZ      = "Ctrl-Z"     // all but the relays and Python's master, which have their own sessions
	onlyMaster = "master"     // as at a breakpoint
	oneWorker  = "one worker" // w1
)

// When it does so.
const (
	atStart       = "start"
	inFlood       = "flood"
	inWorkerClose = "worker Close"
	inMasterClose = "master Close"
)

// A pauseRound is one job with one pause.
type pauseRound struct {
	entry, target, phase string
	// held makes sure that the workers are waiting for the master when they are stopped: it is stopped before the phase
	// begins. Otherwise the seed chooses a moment in the phase.
	held bool
}

func (r pauseRound) String() string {
	return fmt.Sprintf("%s in %s held %v", r.target, r.phase, r.held)
}

// pauseSample is what runs with CI=true alone.
var pauseSample = []pauseRound{
	{goMaster, wholeJob, inWorkerClose, true},
	{goMaster, onlyMaster, inMasterClose, false},
	{runCommand, ctrlZ, inFlood, true},
	{pythonJob, wholeJob, inFlood, false},
}

func pauseRounds(entry string) (rounds []pauseRound) {
	for _, target := range []string{wholeJob, ctrlZ, onlyMaster, oneWorker} {
		for _, phase := range []string{atStart, inFlood, inWorkerClose, inMasterClose} {
			if target != oneWorker || phase != inMasterClose { // the workers are gone by then
				rounds = append(rounds, pauseRound{entry, target, phase, false})
			}
			if phase == inFlood || phase == inWorkerClose {
				rounds = append(rounds, pauseRound{entry, target, phase, true})
			}
		}
	}
	return rounds
}

// A job that is stopped for longer than its timeouts ends as it does without the pause: with the same records, exit code,
// endings and verdict. Only the workers of a master that is stopped alone may shed, or leave records for it to recover.
func TestPausedJob(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, entry := range []string{goMaster, runCommand, pythonJob} {
		t.Run(entry, func(t *testing.T) {
			t.Parallel()
			want := outcomeWithoutPause(t, entry)
			for _, round := range pauseRounds(entry) {
				t.Run(fmt.Sprintf("%s seed %d", round, *seed), func(t *testing.T) {
					if !slices.Contains(pauseSample, round) {
						long.Full(t)
					}
					t.Parallel()
					round.check(t, want)
				})
			}
		})
	}
}

func outcomeWithoutPause(t *testing.T, entry string) jobOutcome {
	t.Helper()
	o := startPausableJob(t, entry, harness.HangTimeout).finish()
	if o.Verdict != "complete" || o.Rows != 2*(floodRows+lastRows) || o.Disordered > 0 {
		t.Fatalf("without a pause: %+v", o)
	}
	return o
}

// check runs the round with timeouts of a second. A busy machine can exceed those without any pause. So a wrong outcome is the
// product's fault only if the whole job took less than its timeouts, not counting the pause. Otherwise they are doubled.
func (r pauseRound) check(t *testing.T, want jobOutcome) {
	for timeout := time.Second; ; timeout *= 2 {
		got, awake := r.run(t, timeout)
		if r.matches(got, want) {
			return
		}
		if awake < timeout || timeout > harness.HangTimeout/2 {
			t.Fatalf("with timeouts of %v, and %v outside the pause:\n got %#v\nwant %#v", timeout, awake, got, want)
		}
		t.Logf("no conclusion, since the job took %v and its timeouts were %v: %#v", awake, timeout, got)
	}
}

// run returns the outcome, and how long the job took without the pause.
func (r pauseRound) run(t *testing.T, timeout time.Duration) (o jobOutcome, awake time.Duration) {
	random := rand.New(rand.NewPCG(*seed, uint64(crc32.ChecksumIEEE([]byte(r.entry+r.String())))))
	j := startPausableJob(t, r.entry, timeout)
	began := time.Now()
	r.reachPhase(j, random)
	switch r.target {
	case wholeJob:
		j.stop(func(jobProcess) bool { return true })
	case ctrlZ:
		own, _ := readProcess(os.Getpid())
		r.stopBesideMaster(j, func(p jobProcess) bool { return p.session == own.session })
	case onlyMaster:
		j.stop(j.isMaster)
	case oneWorker:
		w1 := j.awaitMark("w1.started")
		r.stopBesideMaster(j, func(p jobProcess) bool { return p.pid == w1 })
		j.open("flood", "close", "end")
		w2 := j.awaitMark("w2.started")
		harness.Until(t, "w2 to end, whose time would not be counted during the pause", func() bool {
			_, runs := readProcess(w2)
			return !runs
		})
	}
	waitsForMaster := r.held && r.entry != pythonJob // Python's workers only write to a pipe
	mayHaveEnded := !waitsForMaster && (r.phase == inWorkerClose || r.phase == inMasterClose)
	if len(j.stopped) == 0 && !mayHaveEnded {
		t.Fatal("no process is stopped")
	}
	pause := timeout + 1500*time.Millisecond // also longer than the write deadlines of NATS
	time.Sleep(pause)
	// Timers that have expired get a lead: those of the workers on the master's answers, and the master's on the service's exit.
	j.resume(timeout / 20)
	time.Sleep(timeout / 10)
	j.waitAll()
	awake = time.Since(began) - pause
	return j.finish(), awake
}

// stopBesideMaster stops the chosen processes, and continues a master that is held but not chosen.
func (r pauseRound) stopBesideMaster(j *pausableJob, chosen func(jobProcess) bool) {
	j.stop(chosen)
	for _, p := range j.processes() {
		if j.isMaster(p) && !chosen(p) && r.held {
			j.resumeOne(p.pid)
		}
	}
}

// reachPhase lets the job run until the moment of the pause.
func (r pauseRound) reachPhase(j *pausableJob, random *rand.Rand) {
	pass := func(gate string) {
		j.awaitWorkers("at-" + gate)
		if r.held {
			j.stop(j.isMaster)
		}
		j.open(gate)
	}
	switch r.phase {
	case atStart:
		count := 1 + random.IntN(4)
		harness.Until(j.t, "the job to start processes", func() bool {
			all := j.processes()
			return len(all) >= count && slices.ContainsFunc(all, j.isMaster)
		})
	case inFlood:
		pass("flood")
		j.awaitWorkers("in-flood")
		if !r.held {
			size := random.Int64N(floodRows * rowBytes)
			harness.Until(j.t, "the log to grow", func() bool {
				return testutil.Value(os.Stat(filepath.Join(j.dir, "logs", "app.jsonl"))).Size() > size || j.hasMark("w1.at-close")
			})
		}
	case inWorkerClose:
		j.open("flood")
		pass("close")
		j.awaitWorkers("in-close")
	case inMasterClose:
		j.open("flood", "close")
		j.awaitWorkers("in-close")
		if r.entry == goMaster {
			j.awaitMark("service.stopping")
		}
	}
	delay := time.Duration(random.Int64N(int64(20 * time.Millisecond)))
	if r.held {
		delay += 100 * time.Millisecond // for the buffers to fill
	}
	time.Sleep(delay)
}

// matches reports whether got equals want, apart from what the round allows.
func (r pauseRound) matches(got, want jobOutcome) bool {
	if r.target == onlyMaster { // for the workers it is an outage
		want.CloseFailed = got.CloseFailed
		if got.Dropped > 0 && r.phase == inFlood {
			want.Verdict = "incomplete"
			want.Rows -= got.Dropped
			want.Dropped = got.Dropped
			want.Missing = got.Dropped
		}
	}
	// NATS closes a connection if the pause interrupts a write. That costs a warning and a retry.
	got.Records = slices.DeleteFunc(slices.Clone(got.Records), func(record string) bool {
		isNotice := strings.Contains(record, " info: ") || strings.Contains(record, " warn: ")
		return isNotice && !slices.Contains(want.Records, record)
	})
	return reflect.DeepEqual(got, want)
}

// The time that a relay gets for its start has no setting.
func TestMasterPausedWhileRelaysStart(t *testing.T) {
	long.Full(t)
	t.Parallel()
	want := outcomeWithoutPause(t, goMaster)
	j := startPausableJob(t, goMaster, harness.HangTimeout)
	children := fmt.Sprintf("/proc/%d/task/*/children", j.Pid())
	harness.Until(t, "a relay", func() bool {
		for range 1000 { // a relay answers within milliseconds
			for _, list := range testutil.Value(filepath.Glob(children)) {
				if pids, _ := os.ReadFile(list); len(pids) > 0 {
					return true
				}
			}
		}
		return j.hasMark("w1.started")
	})
	j.Pause()
	time.Sleep(31 * time.Second)
	j.Continue()
	if got := j.finish(); !(pauseRound{target: onlyMaster}).matches(got, want) {
		t.Errorf("\n got %#v\nwant %#v", got, want)
	}
}

// A worker that is stopped for good, with records in its buffer, does not hold up the master's Close, which names it.
func TestWorkerStoppedForGoodIsReported(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := harness.Embedded(t, harness.MasterSpec{})
	worker := r.Worker("frozen", harness.WorkerSpec{Payload: 500})
	r.Master.Pause()
	worker.Log(5000) // more than the one batch that is in flight
	worker.Pause()
	r.Master.Continue()
	r.Master.Send("stop")
	r.Master.Wait()
	_, closeErr, _ := strings.Cut(r.Master.Stderr(), "master: close master")
	if !strings.Contains(closeErr, "frozen") || !strings.Contains(closeErr, "no progress for 10s") {
		t.Errorf("Close has failed with %q, want the worker's name and the timeout", closeErr)
	}
}
