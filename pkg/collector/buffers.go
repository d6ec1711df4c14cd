package collector

import (
	"math"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/undelivered"
)

// buffersEvery is the interval between two scans of the directory's buffer files. A scan takes 50 us per file.
const buffersEvery = 10 * time.Second

// watchBuffers finds records that dead workers of this directory's masters have left and that no process is delivering. It runs
// until the collector stops.
func (w *writer) watchBuffers() {
	t := w.table
	for {
		found, _ := undelivered.Find(w.abort, w.dir.Path(), func(id string) logdir.Run {
			t.mu.Lock()
			defer t.mu.Unlock()
			return t.deliveredLocked(id)
		}, undelivered.Patience)
		if w.abort.Err() != nil {
			return
		}
		t.mu.Lock()
		t.stuck = found
		t.mu.Unlock()
		select {
		case <-time.After(buffersEvery):
		case <-w.abort.Done():
			return
		}
	}
}

// deliveredLocked returns how far a run is committed. An active worker's buffer is in flight, so all of it counts as delivered.
func (t *table) deliveredLocked(id string) logdir.Run {
	switch r := t.find(id); {
	case r == nil:
		return logdir.Run{}
	case r.active():
		return logdir.Run{Last: math.MaxInt64}
	default:
		return logdir.Run{Last: r.done.last, Dropped: r.done.dropped, Excess: r.done.excess}
	}
}

func (t *table) undeliveredLocked() (findings []Finding) {
	for _, b := range t.stuck {
		b.Records = undelivered.Count(b.Listed, t.deliveredLocked(b.Info.Identity.Run))
		for _, f := range b.Findings() {
			f.Count = verdict.SubSat(f.Count, t.history.Excused(f.Cause, b.Key()))
			findings = append(findings, f)
		}
	}
	return findings
}
