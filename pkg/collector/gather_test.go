package collector

import (
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

func newGatheringRig(t *testing.T, cfg Config) *rig {
	cfg.Dir, cfg.Handlers = t.TempDir(), append(cfg.Handlers, "json://DIR/app.jsonl")
	cfg.options().DrainNow = func() {}
	return newRigWith(t, cfg)
}

// offer queues a batch with the offer to gather.
func (r *rig) offer(p *publisher, first, last uint64) {
	b, payload := p.batch(first, last)
	b.Gathers = true
	r.queue.Push(incomingMessage(p.subject, header(b), payload))
}

func TestOfferToGatherIsAcceptedOnlyWhereItIsSafe(t *testing.T) {
	console := func(level string) Config {
		return Config{Handlers: []string{"console://stdout?level=" + level}, ConsoleOut: io.Discard}
	}
	for name, c := range map[string]struct {
		rig                *rig
		want, wantWithWait bool
	}{
		"a master":           {newGatheringRig(t, Config{}), true, true},
		"fsync never":        {newGatheringRig(t, Config{FSync: "never"}), true, true},
		"fsync always":       {newGatheringRig(t, Config{FSync: "always"}), false, true},
		"fsync 10ms":         {newGatheringRig(t, Config{FSync: "10ms"}), false, true},
		"a console for warn": {newGatheringRig(t, console("warn")), true, true},
		"a console for info": {newGatheringRig(t, console("info")), false, true},
		"no master":          {newRig(t, t.TempDir(), "json://DIR/app.jsonl"), false, false},
	} {
		p := newPublisher("etl", "w1")
		p.log(3, record.Info, "l", "a")
		c.rig.enqueue(p, 1, 1) // as an older worker, which could not parse the acceptance
		c.rig.offer(p, 2, 2)
		b, payload := p.batch(3, 3)
		b.Gathers, b.Waits = true, true
		c.rig.queue.Push(incomingMessage(p.subject, header(b), payload))
		c.rig.commitNext()
		var got []bool
		for _, ack := range c.rig.acks() {
			got = append(got, ack.Calls)
		}
		if want := []bool{false, c.want, c.wantWithWait}; !slices.Equal(got, want) {
			t.Errorf("%s: got calls=%v, want %v", name, got, want)
		}
	}
}

// The worker acts on the acknowledgement that reaches it. If that refused, the worker would not answer a call.
func TestResentOfferIsAcceptedAgain(t *testing.T) {
	r := newGatheringRig(t, Config{})
	p := newPublisher("etl", "w1")
	p.log(1, record.Info, "l", "a")
	for attempt := range 2 {
		r.offer(p, 1, 1)
		r.commitNext()
		if got := r.acks(); len(got) != 1 || !got[0].Calls {
			t.Errorf("attempt %d: got %+v, want one acknowledgement with calls=1", attempt, got)
		}
	}
}

func TestForeignRecordFollowsWhatIsGathered(t *testing.T) {
	r := newGatheringRig(t, Config{})
	p := newPublisher("etl", "w1")
	p.log(2, record.Info, "l", "a")
	r.offer(p, 1, 1)
	r.commitNext()
	r.enqueueForeign("logs.etl.x", `{"time":"2200-01-01T00:00:00Z","msg":"first"}`+"\n"+`{"time":"2200-01-01T00:00:01Z","msg":"second"}`)
	r.offer(p, 2, 2)
	r.commitNext()
	log := r.read("app.jsonl")
	if !strings.HasPrefix(log, p.text(1, 2)) || strings.Count(log, `"first"`) != 1 || strings.Count(log, `"second"`) != 1 {
		t.Errorf("got:\n%s\nwant the worker's records, and then both foreign ones", log)
	}
	checkSeqs(t, log)
}

func TestGatheredLinesAreMergedByTimeInTheOrderOfTheirRun(t *testing.T) {
	r := newGatheringRig(t, Config{})
	a, b := newPublisher("etl", "a"), newPublisher("etl", "b")
	a.log(4, record.Info, "l", "a") // the time of a line is its seq
	b.log(4, record.Info, "l", "b")
	copy(b.lines[2][len(`{"time":"`):], "2001") // b's clock is set back
	r.offer(a, 1, 1)
	r.commitNext()
	r.enqueue(b, 1, 4)
	r.offer(a, 2, 4)
	r.commitNext()
	want := a.text(1) + b.text(1, 2, 3) + a.text(2, 3) + b.text(4) + a.text(4)
	if got := r.read("app.jsonl"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestSilentGathererIsCalledOnce(t *testing.T) {
	r := newGatheringRig(t, Config{})
	a, b := newPublisher("etl", "a"), newPublisher("etl", "b")
	a.log(1, record.Info, "l", "a")
	b.log(2, record.Info, "l", "b")
	r.offer(a, 1, 1)
	r.commitNext()
	r.acks()
	for i, want := range []int{2, 1} { // the call and the acknowledgement, then only that
		r.gatherers.calledAt = time.Time{}
		r.enqueue(b, uint64(i+1), uint64(i+1))
		r.commitNext()
		if got := r.acks(); len(got) != want {
			t.Errorf("commit %d: got %+v, want %d replies", i, got, want)
		}
	}
}

func TestSlowGathererPausesGatheringOnlyIfItDelaysAHurriedBatch(t *testing.T) {
	for _, isHurried := range []bool{true, false} {
		r := newGatheringRig(t, Config{})
		slow, other := newPublisher("etl", "slow"), newPublisher("etl", "other")
		slow.log(2, record.Info, "l", "a")
		other.log(1, record.Info, "l", "b")
		r.offer(slow, 1, 1)
		r.commitNext()
		if isHurried {
			r.enqueue(other, 1, 1)
		} else {
			r.offer(other, 1, 1)
		}
		r.commitNext() // the call times out
		r.acks()
		r.offer(slow, 2, 2)
		r.commitNext()
		if got := r.acks(); got[len(got)-1].Calls == isHurried {
			t.Errorf("hurried %v: got %+v, want calls=%v in the last", isHurried, got, !isHurried)
		}
	}
}

// A call repeats an acknowledgement. Each write fails in turn, and at no time may a reply cover a record that a file lacks.
func TestNoReplyCoversAnUnwrittenRecord(t *testing.T) {
	const rounds = 3
	for failing, writes := 1, 1; failing <= writes; failing++ {
		fs := newFaultFS()
		fs.skipSync = true
		r := newGatheringRig(t, Config{fs: fs, Handlers: []string{"json://DIR/copy.jsonl"}})
		writes = 0
		fs.checkAppend = func(int) error {
			writes++
			if writes == failing {
				return syscall.ENOSPC
			}
			return nil
		}
		workers := []*publisher{newPublisher("etl", "a"), newPublisher("etl", "b")}
		acked, replies := map[string]uint64{}, 0
		for _, p := range workers {
			p.log(rounds, record.Info, "l", "a")
		}
		for turn := range 2 * rounds {
			p := workers[turn%2]
			r.offer(p, acked[p.id.Run]+1, uint64(turn/2+1))
			r.gatherers.calledAt = time.Time{}
			if r.retryTimer != nil {
				r.retryCommit()
			} else {
				r.commitNext()
			}
			for _, ack := range r.acks() {
				replies++
				acked[ack.Run] = ack.Seq
				for _, file := range []string{"app.jsonl", "copy.jsonl"} {
					if n := strings.Count(linesOfRun(r.read(file), ack.Run), "\n"); uint64(n) < ack.Seq {
						t.Fatalf("write %d fails: got %+v, and %s has %d records of that run", failing, ack, file, n)
					}
				}
			}
		}
		if replies <= 2*rounds {
			t.Fatalf("write %d fails: got %d replies, so no worker was called", failing, replies)
		}
	}
}

// The check of the files has failed, so the recovery may cut off what was committed.
func TestNoCallFollowsARecovery(t *testing.T) {
	r := newGatheringRig(t, Config{})
	a, b := newPublisher("etl", "a"), newPublisher("etl", "b")
	a.log(1, record.Info, "l", "a")
	b.log(1, record.Info, "l", "b")
	r.offer(a, 1, 1)
	r.commitNext()
	r.acks()
	r.handleDirError(syscall.EIO)
	r.enqueue(b, 1, 1)
	r.retryCommit()
	if got := r.acks(); len(got) != 1 || got[0].Run != b.id.Run {
		t.Errorf("got %+v, want only the acknowledgement of the new batch", got)
	}
}
