package collector

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A groupTally is what a commit adds to the tally.
type groupTally struct {
	levels [record.Panic + 1]uint64
	deaths []outcome.Death
}

// add counts lines that the group writes. s is their summary.
func (t *groupTally) add(lines []byte, s wire.Summary) {
	for level, n := range s.Levels {
		t.levels[level] += n
	}
	if !s.MayHaveDeath {
		return
	}
	for line := range bytes.Lines(lines) {
		if wire.SummaryOf(line).MayHaveDeath {
			_ = guard.Run(func() { t.addDeath(line) })
		}
	}
}

func (t *groupTally) addDeath(line []byte) {
	r, _ := record.Parse(line[:len(line)-1])
	if death, ok := outcome.DeathOf(&r); ok {
		t.deaths = append(t.deaths, death)
	}
}

// A tally counts the committed records by level, and the deaths that they report by cause.
type tally struct {
	levels [record.Panic + 1]uint64
	deaths map[string]uint64
	recent outcome.RecentDeaths
}

func (t *tally) onCommit(g *groupTally) {
	for level, n := range g.levels {
		t.levels[level] += n
	}
	if t.deaths == nil {
		t.deaths = map[string]uint64{}
	}
	for _, death := range g.deaths {
		if t.recent.Add(death) {
			t.deaths[death.Cause]++
		}
	}
}

func (t *tally) fillStats(s *Stats) {
	s.Levels, s.Deaths = map[string]uint64{}, map[string]uint64{}
	for level := record.Trace; level <= record.Panic; level++ {
		s.Levels[level.String()] = t.levels[level]
	}
	for _, cause := range outcome.DeathCauses() {
		s.Deaths[cause] = t.deaths[cause]
	}
}
