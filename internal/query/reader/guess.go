package reader

import (
	"context"
	"os"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// guessByTime returns a position that is probably before the first record at or after since. It samples the log, oldest
// first, and backs up two samples from the first one that is late enough. If records carry historic times, the result can be
// too late.
func guessByTime(ctx context.Context, all []part, since time.Time) position {
	lateEnough := func(p part, offset int64) (late bool) {
		_ = p.each(ctx, offset, offset+1, func(line []byte, _, _ int64) { // reading the file reports the error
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
			begin := all[i].lineAfter(offset)
			if lateEnough(all[i], begin) {
				return at
			}
			at, before = before, position{i, begin}
		}
	}
	return at
}

// firstModifiedSince returns the start of the first file that was modified at or after since, or else of the last file.
// Without it, a Light reader would skip a large older file and falsely report missed records.
func firstModifiedSince(all []part, since time.Time) (at position) {
	for ; at.part < len(all)-1; at.part++ {
		if info, err := os.Stat(all[at.part].Path); err != nil || !info.ModTime().Before(since) {
			break
		}
	}
	return at
}
