package directory

import (
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// A byteRange is a range of whole lines in a file's text. A to of math.MaxInt64 means the end of the file.
type byteRange struct{ from, to int64 }

// A skipper determines which zones hold no requested record. The zero value skips nothing.
type skipper struct {
	period      timeindex.Period
	writerIndex timeindex.Index // the writer's zones outside the period
	index       *index          // nil if summaries are not used
	job         *jobScope       // nil for any job
}

// rangesToRead returns the parts of a range that must be read, in order. For a compressed file it returns at most one.
func (sk skipper) rangesToRead(p logfile.File, s byteRange) []byteRange {
	rest, complete := sk.rangesFromSummaries(p, s)
	if len(rest) == 0 || complete {
		return rest
	}
	zones, skipAll := sk.writerIndex.SkippableZones(p.File)
	if skipAll {
		return nil
	}
	var skip, wanted []byteRange
	for _, z := range zones {
		skip = append(skip, byteRange{z.From, z.To})
	}
	if len(skip) > 0 && p.ActiveHandle == nil {
		skip = extendToEOF(skip, p.Size())
	}
	for _, s := range rest {
		wanted = append(wanted, s.without(skip)...)
	}
	return wanted
}

// rangesFromSummaries is rangesToRead without the writer's zones. complete reports that those could not rule out any more.
func (sk skipper) rangesFromSummaries(p logfile.File, s byteRange) (wanted []byteRange, complete bool) {
	if sk.index == nil {
		return s.without(nil), false
	}
	f, err := sk.index.load(p) // reading the file reports the error
	if err != nil || len(f.Zones) == 0 {
		return s.without(nil), false
	}
	var skip []byteRange
	for _, z := range f.Zones {
		if z.To <= f.stableEnd && sk.rulesOut(z) {
			skip = append(skip, byteRange{z.From, z.To})
		}
	}
	if f.Compressed {
		skip = extendToEOF(skip, f.Zones[len(f.Zones)-1].To)
	} else if p.ActiveHandle == nil {
		skip = extendToEOF(skip, f.LogSize)
	}
	wanted = s.without(skip)
	if f.Compressed && len(wanted) > 1 {
		wanted = []byteRange{{wanted[0].from, wanted[len(wanted)-1].to}}
	}
	return wanted, f.Compressed
}

func (sk skipper) rulesOut(z *timeindex.Summary) bool {
	if z.InvalidLines+z.TooLongLines > 0 { // a damaged line may have been a match, and reading reports it
		return false
	}
	return sk.period.Excludes(z.Bounds) || sk.job != nil && !sk.job.mayBeIn(z)
}

// extendToEOF extends the last range to math.MaxInt64 if it ends at size. The file must no longer be growing.
func extendToEOF(all []byteRange, size int64) []byteRange {
	if last := len(all) - 1; last >= 0 && all[last].to == size {
		all[last].to = math.MaxInt64
	}
	return all
}

// without returns the parts of r outside skip, which must be in order.
func (r byteRange) without(skip []byteRange) (rest []byteRange) {
	for _, cut := range skip {
		if to := min(cut.from, r.to); r.from < to {
			rest = append(rest, byteRange{r.from, to})
		}
		r.from = max(r.from, cut.to)
	}
	if r.from < r.to {
		rest = append(rest, r)
	}
	return rest
}

// rangesToRead returns the ranges that must be read in the span's file i.
func (s span) rangesToRead(i int) []byteRange {
	in := byteRange{0, math.MaxInt64}
	if i == s.from.file {
		in.from = s.from.offset
	}
	if i == s.to.file && s.to.offset >= 0 {
		in.to = s.to.offset
	}
	return s.skipper.rangesToRead(s.files[i], in)
}

// firstToRead returns the first position that is not skipped, or the start of the last file if there is none.
func (s span) firstToRead() position {
	for i := s.from.file; i <= s.to.file; i++ {
		if wanted := s.rangesToRead(i); len(wanted) > 0 {
			return position{i, wanted[0].from}
		}
	}
	return position{file: s.to.file}
}

// summarize computes the missing summaries of what the span would read, so that later queries read less.
func (s span) summarize(ctx context.Context) error {
	x := s.skipper.index
	for i := s.from.file; i <= s.to.file && ctx.Err() == nil; i++ {
		for _, w := range s.rangesToRead(i) {
			if x.worthSummarizing(s.files[i], w) && x.ensureWritable() {
				_, _ = x.loadSummaries(ctx, s.files[i], w) // reading the file reports the error
			}
		}
		x.save(s.files[i])
	}
	return ctx.Err()
}

// worthSummarizing reports whether enough of a range lacks a summary to be worth counting.
func (idx *index) worthSummarizing(p logfile.File, s byteRange) bool {
	f, err := idx.load(p)
	if err != nil || f.Compressed {
		return err == nil && f.Zones == nil
	}
	s.to = min(s.to, f.stableEnd)
	missing := s.to - s.from
	for _, z := range f.Zones {
		missing -= max(0, min(z.To, s.to)-max(z.From, s.from))
	}
	return missing >= 8*maxZoneSize // less is searched in about 10 ms, and its summaries may not be worth saving
}
