package alert

import (
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/codec/outcome"
)

// Each death alerts, even in a known group. The pause between two such alerts doubles, so a crash loop alerts five times in its
// first hour. All groups of an app share the pause, because one loop may have several.
const (
	firstDeathPause = 2 * time.Minute
	maxDeathPause   = 6 * time.Hour
)

// deaths is what is kept of the deaths in one app.
type deaths struct {
	Group  string    `json:"group"` // the Key of the newest report's group, whose line tells of them
	Last   time.Time `json:"last"`
	Untold int       `json:"untold,omitempty"`

	ToldAt time.Time     `json:"told_at,omitzero"`
	Pause  time.Duration `json:"pause,omitempty"` // from ToldAt to the next alert

	LoopEnd loopEnd `json:"loop_end,omitempty"` // "" unless the last alert was the end of a crash loop

	// RerunAt is the first death of a job that started after the previous death. That job only fails as it did before, which
	// its command has alerted of.
	RerunAt time.Time `json:"rerun,omitzero"`
}

// add counts a death. knownJobStart is when its job started, if that is known and its group has alerted before.
func (d *deaths) add(cause string, at, knownJobStart time.Time) {
	if at.Sub(d.Last).Abs() >= groups.QuietPeriod {
		d.Pause = 0
	}
	isRerun := knownJobStart.After(d.Last)
	if isRerun {
		d.RerunAt = at
	}
	loopsAgain := d.LoopEnd == appReturned && isRerun && at.Sub(d.Last) < loopCalm // a supervisor restarts the job
	d.Last = at
	byItself := cause == outcome.Failed || cause == outcome.Crashed
	if !byItself || loopsAgain || at.Sub(d.RerunAt).Abs() >= firstDeathPause {
		d.Untold++
	}
}

func (d *deaths) markTold(now time.Time) {
	d.Untold = 0
	d.ToldAt = now
	d.LoopEnd = ""
	d.Pause = min(max(2*d.Pause, firstDeathPause), maxDeathPause)
}
