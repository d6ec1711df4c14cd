package reader

import (
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// A stretch is whole lines of a file's text. If to is math.MaxInt64, it reaches to the end of the file.
type stretch struct{ from, to int64 }

// A skipper knows which zones hold no record that is asked for. The zero value skips nothing.
type skipper struct {
	period  timeindex.Period
	written timeindex.Index // the writer's zones outside the period
	index   *index          // nil: summaries are not used
	job     *jobScope       // nil: any job
}

// wanted returns what has to be read of a stretch of a file, in order. A compressed file has one stretch at most.
func (k skipper) wanted(p part, s stretch) []stretch {
	rest, complete := k.bySummaries(p, s)
	if len(rest) == 0 || complete {
		return rest
	}
	zones, whole := k.written.Skip(p.File)
	if whole {
		return nil
	}
	var skip, wanted []stretch
	for _, z := range zones {
		skip = append(skip, stretch{z.From, z.To})
	}
	if len(skip) > 0 && p.Active == nil {
		skip = withEnd(skip, p.size())
	}
	for _, s := range rest {
		wanted = append(wanted, s.without(skip)...)
	}
	return wanted
}

// bySummaries is wanted without the writer's zones. complete says that those can add nothing.
func (k skipper) bySummaries(p part, s stretch) (wanted []stretch, complete bool) {
	if k.index == nil {
		return s.without(nil), false
	}
	f, err := k.index.load(p) // reading the file reports the error
	if err != nil || len(f.Zones) == 0 {
		return s.without(nil), false
	}
	var skip []stretch
	for _, z := range f.Zones {
		if z.To <= f.stable && k.rulesOut(z) {
			skip = append(skip, stretch{z.From, z.To})
		}
	}
	if f.Packed {
		skip = withEnd(skip, f.Zones[len(f.Zones)-1].To)
	} else if p.Active == nil {
		skip = withEnd(skip, f.Size)
	}
	wanted = s.without(skip)
	if f.Packed && len(wanted) > 1 {
		wanted = []stretch{{wanted[0].from, wanted[len(wanted)-1].to}}
	}
	return wanted, f.Packed
}

func (k skipper) rulesOut(z timeindex.Summary) bool {
	if z.Invalid+z.Long > 0 { // a damaged line may have been a match, and reading reports it
		return false
	}
	return k.period.Misses(z.Bounds) || k.job != nil && !k.job.mayBeIn(z)
}

// withEnd has the last of some stretches reach to the end of a file that no longer grows, if it ends at the file's size.
func withEnd(all []stretch, size int64) []stretch {
	if last := len(all) - 1; last >= 0 && all[last].to == size {
		all[last].to = math.MaxInt64
	}
	return all
}

// without returns what is left of s outside some stretches, which are in order.
func (s stretch) without(skip []stretch) (rest []stretch) {
	for _, cut := range skip {
		if to := min(cut.from, s.to); s.from < to {
			rest = append(rest, stretch{s.from, to})
		}
		s.from = max(s.from, cut.to)
	}
	if s.from < s.to {
		rest = append(rest, s)
	}
	return rest
}

// wanted returns what has to be read of one of the span's files.
func (s span) wanted(i int) []stretch {
	in := stretch{0, math.MaxInt64}
	if i == s.from.part {
		in.from = s.from.offset
	}
	if i == s.to.part {
		in.to = s.to.offset & math.MaxInt64
	}
	return s.skipper.wanted(s.all[i], in)
}

// firstWanted returns the first position that is not skipped; without one, the beginning of the last file.
func (s span) firstWanted() position {
	for i := s.from.part; i <= s.to.part; i++ {
		if wanted := s.wanted(i); len(wanted) > 0 {
			return position{i, wanted[0].from}
		}
	}
	return position{part: s.to.part}
}

// summarize counts what the span would read and has no summary, so that later questions read less.
func (s span) summarize(ctx context.Context) error {
	x := s.skipper.index
	for i := s.from.part; i <= s.to.part && ctx.Err() == nil; i++ {
		for _, w := range s.wanted(i) {
			if x.lacks(s.all[i], w) && x.canSave() {
				_, _ = x.zones(ctx, s.all[i], w) // reading the file reports the error
			}
		}
		x.save(s.all[i])
	}
	return ctx.Err()
}

// lacks reports whether enough of a stretch has no summary to be worth counting.
func (x *index) lacks(p part, s stretch) bool {
	f, err := x.load(p)
	if err != nil || f.Packed {
		return err == nil && f.Zones == nil
	}
	s.to = min(s.to, f.stable)
	missing := s.to - s.from
	for _, z := range f.Zones {
		missing -= max(0, min(z.To, s.to)-max(z.From, s.from))
	}
	return missing >= worthSaving
}
