package collector

import (
	"io"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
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
	for name, c := range map[string]struct {
		rig  *rig
		want bool
	}{
		"a master":     {newGatheringRig(t, Config{}), true},
		"fsync always": {newGatheringRig(t, Config{FSync: "always"}), false},
		"fsync 10ms":   {newGatheringRig(t, Config{FSync: "10ms"}), false},
		"a console":    {newGatheringRig(t, Config{Handlers: []string{"console://stdout"}, ConsoleOut: io.Discard}), false},
		"no master":    {newRig(t, t.TempDir(), "json://DIR/app.jsonl"), false},
	} {
		p := newPublisher("etl", "w1")
		p.log(2, record.Info, "l", "a")
		c.rig.enqueue(p, 1, 1) // as an older worker, which could not parse the acceptance
		c.rig.offer(p, 2, 2)
		c.rig.commitNext()
		if got := c.rig.acks(); len(got) != 2 || got[0].Calls || got[1].Calls != c.want {
			t.Errorf("%s: got %+v, want calls=%v in the second", name, got, c.want)
		}
	}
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
		r.calledAt = time.Time{}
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

// A call repeats an acknowledgement, so it must not follow a commit that has failed.
func TestCallNeverAcknowledgesAFailedCommit(t *testing.T) {
	fs := newFaultFS()
	r := newGatheringRig(t, Config{fs: fs})
	a, b := newPublisher("etl", "a"), newPublisher("etl", "b")
	a.log(1, record.Info, "l", "a")
	b.log(1, record.Info, "l", "b")
	fs.failWith(syscall.ENOSPC)
	r.offer(a, 1, 1)
	r.commitNext()
	fs.repair()
	r.enqueue(b, 1, 1)
	r.retryCommit()
	if got := r.acks(); slices.ContainsFunc(got, func(ack wire.Ack) bool { return ack.Run == a.id.Run }) {
		t.Errorf("got %+v, want nothing for the run whose commit has failed", got)
	}
}
