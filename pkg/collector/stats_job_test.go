package collector

import (
	"maps"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

func workerOf(j Job, app, worker string) *publisher {
	p := newPublisher(app, worker)
	p.id.Run = wire.InJob(j.ID, p.id.Run)
	return p
}

// giveKilledRelay delivers the buffer of a relay that was killed before the command had printed anything.
func (r *rig) giveKilledRelay(p *publisher) {
	p.lines = append(p.lines, makeLine(p.id, 1, record.Fatal, wire.OwnLogger, wire.OutputMissing))
	r.give(p, 1, 1)
	r.giveEnd(p)
	r.step()
}

func (r *rig) expectOf(j Job, written uint64, want counts) {
	r.t.Helper()
	var s Stats
	r.table.statsOf(&j, &s)
	got := counts{}
	for _, f := range s.SinceStart.Findings {
		got[f.Cause] = f.Count
	}
	if added := s.Totals.Sub(s.Before); !maps.Equal(got, want) || added.Written != written {
		r.t.Errorf("%v, %+v; want %v and %d written", s.SinceStart, added, want, written)
	}
}

func TestVerdictsOfJobsThatShareACollector(t *testing.T) {
	r, long := jsonRig(t).restart(), time.Now().Add(-time.Hour)
	leader, killed, lossy := Job{ID: wire.NewRun()}, Job{ID: wire.NewRun(), Joined: long}, Job{ID: wire.NewRun(), Joined: long}
	r.giveKilledRelay(workerOf(killed, "etl", "w1"))
	p, own := workerOf(lossy, "etl", "w1"), workerOf(lossy, ownApp, wire.JobWorker)
	p.log(5, record.Info, "l", "m")
	own.log(1, record.Info, wire.OwnLogger, wire.MsgJobStarted)
	r.give(p, 3, 5)
	r.giveEnd(p)
	r.give(own, 1, 1)
	r.step()
	r.expectOf(leader, 0, nil)
	r.expectOf(killed, 1, counts{verdict.RelayKilled: 1})
	r.expectOf(lossy, 3, counts{verdict.Lost: 2})

	r = r.restart() // the leader has ended, and another job has taken over
	r.expectOf(killed, 1, counts{verdict.RelayKilled: 1})
	r.expectOf(lossy, 3, counts{verdict.Lost: 2})

	r.streamGap(3, "purged")
	r.expectOf(killed, 1, counts{verdict.RelayKilled: 1, verdict.StreamGap: 1})
	r.expectOf(Job{ID: wire.NewRun(), Joined: time.Now().Add(time.Hour)}, 0, nil)
}

func TestJobAnswersForItsOwnRelaysAlsoAfterEviction(t *testing.T) {
	r, old := jsonRig(t), newPublisher("etl", "cron")
	r.maxRuns = 128
	job, neighbour := Job{Earlier: map[string]Totals{old.id.Run: {}}}, Job{ID: wire.NewRun()}
	r.giveKilledRelay(old)
	r.expectOf(job, 1, nil)
	r.giveKilledRelay(newPublisher("etl", "cron"))
	for i := range 300 {
		p := workerOf([]Job{job, neighbour}[i%2], "etl", "cron")
		p.log(1, record.Info, "l", "m")
		r.give(p, 1, 1)
		r.giveEnd(p)
		r.step()
	}
	if r.table.runs[old.id.Run] != nil {
		t.Fatal("the oldest run is not evicted")
	}
	r.expectOf(job, 152, counts{verdict.RelayKilled: 1})
}
