package reader

import (
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Measure returns the bytes and records of each file of one source, from the index. It returns nil if the log has no source
// with that path, or if a file is unreadable or has a line that is not a record.
func (l *Log) Measure(ctx context.Context, path string) []layout.Measured {
	for _, s := range l.sources {
		if s.Path == path && !s.foreign {
			return s.measure(ctx)
		}
	}
	return nil
}

func (s Source) measure(ctx context.Context) (files []layout.Measured) {
	all, done, err := s.open()
	if err != nil {
		return nil
	}
	defer done()
	x := s.newMarkFinder().index
	for _, p := range all {
		zones, err := x.zones(ctx, p, stretch{0, math.MaxInt64})
		x.save(p)
		if err != nil {
			return nil
		}
		m := layout.Measured{File: p.File}
		if p.Scheme != layout.Own { // the writer's names identify a file without decompression
			m.Head = p.head()
		}
		for _, z := range zones {
			if z.Invalid+z.Long > 0 {
				return nil
			}
			m.Bytes = z.To
			for _, share := range z.Shares {
				m.Lines += int64(share.Records)
			}
		}
		files = append(files, m)
	}
	return files
}
