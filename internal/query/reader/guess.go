package reader

import (
	"context"
	"os"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// guessByTime returns a position that is probably before the first record since a time. It samples the log, oldest first, and
// goes two samples back from the first that is late enough. Among records with historic times that can be too late.
func guessByTime(ctx context.Context, all []part, since time.Time) position {
	lateEnough := func(p part, offset int64) (late bool) {
		_ = p.each(ctx, offset, offset+1, func(line []byte, _, _ int64) { // whoever reads there meets the error
			r, _ := record.Parse(line)
			late = !r.Time.Before(since)
		})
		return late
	}
	late := 0 // the first file that begins late enough
	for late < len(all) && !lateEnough(all[late], 0) {
		late++
	}
	at := position{part: max(0, late-2)}
	before := at
	for i := at.part; i < late; i++ {
		at, before = before, position{part: i}
		size, packed := all[i].stat()
		step := max(4<<20, size/200)
		for offset := step; offset < size && !packed; offset += step {
			begin := all[i].lineBehind(offset)
			if lateEnough(all[i], begin) {
				return at
			}
			at, before = before, position{i, begin}
		}
	}
	return at
}

// firstChanged returns the first file that was written since a time. A Light reader would skip a large older one, and say that
// it has missed something.
func firstChanged(all []part, since time.Time) (at position) {
	for ; at.part < len(all)-1; at.part++ {
		if info, err := os.Stat(all[at.part].Path); err != nil || !info.ModTime().Before(since) {
			break
		}
	}
	return at
}
