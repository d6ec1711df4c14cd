package directory

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// fileTotals are the sums of a file's summaries.
type fileTotals struct {
	version        timeindex.FileSummaries // identifies the state of the file that was counted
	bytes, records int64
	damaged        bool // a line is not a record
}

func (t *fileTotals) add(z *timeindex.Summary) {
	t.bytes = z.To
	t.damaged = t.damaged || z.InvalidLines+z.TooLongLines > 0
	for _, counts := range z.Jobs {
		t.records += int64(counts.Records)
	}
}

// walkForward calls visit with each zone of a file, in order. It counts a chunk at a time, because the summaries of short jobs
// are larger than their text. Beyond maxKeptSummaries it discards those, which would not be saved anyway.
func (idx *index) walkForward(ctx context.Context, p logfile.File, visit func(*timeindex.Summary)) (totals fileTotals, err error) {
	const minChunk, maxChunk, tinyZone = 1 << 20, 4 * maxZoneSize, 4 << 10
	f, err := idx.load(p)
	if err != nil {
		return totals, err
	}
	defer idx.save(p)
	memory := 0
	for size := int64(minChunk); totals.bytes < f.end(); {
		from := totals.bytes
		zones, err := idx.loadSummaries(ctx, p, byteRange{from, from + size})
		for _, z := range zones {
			totals.add(z)
			visit(z)
		}
		if err != nil {
			return totals, err
		}
		if f.Compressed || totals.bytes < from+size {
			break
		}
		if totals.bytes-from >= int64(len(zones))*tinyZone {
			size = min(2*size, maxChunk)
			continue
		}
		size = minChunk
		memory += memoryOf(zones)
		if memory > maxKeptSummaries {
			f.Zones = slices.Delete(f.Zones, f.firstZoneAfter(from), f.firstZoneAfter(totals.bytes))
		}
	}
	totals.version = f.FileSummaries
	idx.source.cache.putTotals(p, totals)
	return totals, nil
}

// FileStats implements [source.FileCounter].
func (s Source) FileStats(ctx context.Context) (files []layout.FileStats) {
	all, done, err := s.open()
	if err != nil {
		return nil
	}
	defer done()
	x := s.newBoundaryFinder().index
	for _, p := range all {
		totals, cached := s.cache.getTotals(p)
		if !cached {
			totals, err = x.walkForward(ctx, p, func(*timeindex.Summary) {})
		}
		if err != nil || totals.damaged {
			return nil
		}
		m := layout.FileStats{File: p.File, Bytes: totals.bytes, Lines: totals.records}
		if p.Scheme != layout.SchemeNative { // the writer's names identify a file without decompression
			m.HeadHash = p.Head()
		}
		files = append(files, m)
	}
	return files
}
