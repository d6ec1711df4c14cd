package directory

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// walkForward calls visit with each zone of a file, in order. It counts a chunk at a time, because the summaries of short jobs
// are larger than their text. Beyond maxKeptSummaries it discards those, which would not be saved anyway.
func (idx *index) walkForward(ctx context.Context, p logfile.File, visit func(*timeindex.Summary)) error {
	const minChunk, maxChunk, tinyZone = 1 << 20, 4 * maxZoneSize, 4 << 10
	f, err := idx.load(p)
	if err != nil {
		return err
	}
	defer idx.save(p)
	memory := 0
	var end int64 // of the zones visited
	for size := int64(minChunk); end < f.end(); {
		from := end
		zones, err := idx.loadSummaries(ctx, p, byteRange{from, from + size})
		for _, z := range zones {
			end = z.To
			visit(z)
		}
		if err != nil {
			return err
		}
		if f.Compressed || end < from+size {
			break
		}
		if end-from >= int64(len(zones))*tinyZone {
			size = min(2*size, maxChunk)
			continue
		}
		size = minChunk
		memory += memoryOf(zones)
		if memory > maxKeptSummaries {
			f.Zones = slices.Delete(f.Zones, f.firstZoneAfter(from), f.firstZoneAfter(end))
		}
	}
	return nil
}
