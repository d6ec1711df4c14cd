package collector

import (
	"maps"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

func workerOf(j layout.Job, app, worker string) *publisher {
	p := newPublisher(app, worker)
	p.id.Run = wire.JobRunID(j.ID, p.id.Run)
	return p
}

// enqueueKilledRelay delivers the buffer of a relay that was killed before the command had printed anything.
func (r *rig) enqueueKilledRelay(p *publisher) {
	p.lines = append(p.lines, makeLine(p.id, 1, record.Fatal, wire.OwnLogger, wire.MsgOutputMissing))
	r.enqueue(p, 1, 1)
	r.enqueueEnd(p)
	r.commitNext()
}

func (r *rig) expectJob(j layout.Job, written uint64, want counts) {
	r.t.Helper()
	var s Stats
	r.table.fillJobStats(&j, &s)
	got := counts{}
	for _, f := range s.SinceStart.Findings {
		got[f.Cause] = f.Count
	}
	if added := s.Totals.Sub(s.Before); !maps.Equal(got, want) || added.Written != written {
		r.t.Errorf("%v, %+v; want %v and %d written", s.SinceStart, added, want, written)
	}
}

func TestVerdictsOfJobsThatShareACollector(t *testing.T) {
	r, hourAgo := jsonRig(t).restart(), time.Now().Add(-time.Hour)
	leader, killed, lossy := layout.Job{ID: wire.NewRunID()}, layout.Job{ID: wire.NewRunID(), Joined: hourAgo}, layout.Job{ID: wire.NewRunID(), Joined: hourAgo}
	r.enqueueKilledRelay(workerOf(killed, "etl", "w1"))
	p, own := workerOf(lossy, "etl", "w1"), workerOf(lossy, ownApp, wire.JobWorkerName)
	p.log(5, record.Info, "l", "m")
	own.log(1, record.Info, wire.OwnLogger, wire.MsgJobStarted)
	r.enqueue(p, 3, 5)
	r.enqueueEnd(p)
	r.enqueue(own, 1, 1)
	r.commitNext()
	r.expectJob(leader, 0, nil)
	r.expectJob(killed, 1, counts{verdict.RelayKilled: 1})
	r.expectJob(lossy, 3, counts{verdict.Lost: 2})

	r = r.restart() // the leader has ended, and another job has taken over
	r.expectJob(killed, 1, counts{verdict.RelayKilled: 1})
	r.expectJob(lossy, 3, counts{verdict.Lost: 2})

	r.onStreamGap(3, "purged")
	r.expectJob(killed, 1, counts{verdict.RelayKilled: 1, verdict.StreamGap: 1})
	r.expectJob(layout.Job{ID: wire.NewRunID(), Joined: time.Now().Add(time.Hour)}, 0, nil)
}

func TestRelayKilledFindingOutlivesItsRun(t *testing.T) {
	r, old := newTableRig(t, 128), newPublisher("etl", "cron")
	job, neighbour := layout.Job{IsEarlier: func(run string) bool { return run == old.id.Run }}, layout.Job{ID: wire.NewRunID()}
	r.enqueueKilledRelay(old)
	r.expectJob(job, 1, nil)
	r.enqueueKilledRelay(newPublisher("etl", "cron"))
	for i := range 300 {
		r.wait(time.Second)
		p := workerOf([]layout.Job{job, neighbour}[i%2], "etl", "cron")
		p.log(1, record.Info, "l", "m")
		r.enqueue(p, 1, 1)
		r.enqueueEnd(p)
		r.commitNext()
	}
	if r.table.runs[old.id.Run] != nil {
		t.Fatal("the oldest run is not forgotten")
	}
	r.expectJob(job, 152, counts{verdict.RelayKilled: 1})
}
