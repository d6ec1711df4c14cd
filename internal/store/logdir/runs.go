package logdir

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxRuns is the number of runs above which those are forgotten that nothing is expected of any more.
	maxRuns = 65536
	// aliveFor is how long after its last record a run may be one of a worker that comes back: from a long pause, or
	// with the rest of its buffer after it was killed.
	aliveFor = 30 * 24 * time.Hour
	// answerLost is how long after its end a run may be heard of again: the answer got lost.
	answerLost = 10 * time.Minute
	// perSubject is how many runs of one worker count as alive all the same. A worker has one run at a time; many that never ended are of
	// one that is killed and started again and again, or of somebody who wants to fill the table.
	perSubject = 100
)

// forgetRuns makes room when the table is full. First go the runs that have ended, the oldest before the others, then those of workers that
// have had many runs since, then those of which nothing came for long. A run that may be alive never goes: what it sends again would be
// written twice. This is done for each new journal, so that a full table costs nothing at a commit.
func (d *Dir) forgetRuns(s *state) {
	excess := len(s.runs) - d.opts.maxRuns
	if excess <= 0 {
		return
	}
	runs := make([]RunState, 0, len(s.runs))
	for id, r := range s.runs {
		runs = append(runs, RunState{id, r})
	}
	newest := func(a, b RunState) int { return cmp.Or(cmp.Compare(b.Seen, a.Seen), cmp.Compare(a.ID, b.ID)) }
	slices.SortFunc(runs, newest)
	const ended, outnumbered, silent, alive = 0, 1, 2, 3
	class := make(map[string]int, len(runs))
	subjects := map[string]int{}
	now := d.opts.Clock().Unix()
	for _, r := range runs {
		subjects[r.Subject]++
		switch {
		case r.Ended && now-r.Seen > int64(answerLost/time.Second):
			class[r.ID] = ended
		case r.Subject != "" && subjects[r.Subject] > perSubject:
			class[r.ID] = outnumbered
		case now-r.Seen > int64(aliveFor/time.Second):
			class[r.ID] = silent
		default:
			class[r.ID] = alive
		}
	}
	slices.SortStableFunc(runs, func(a, b RunState) int {
		return cmp.Or(cmp.Compare(class[a.ID], class[b.ID]), -newest(a, b))
	})
	for _, r := range runs[:excess] {
		if class[r.ID] == alive {
			break
		}
		delete(s.runs, r.ID)
		d.opts.Forgotten(r.ID, r.Run)
	}
}
