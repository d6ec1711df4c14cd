package merge

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/query/source"
)

// A merge by time must know each part's seqs beforehand. For a large response they come from a second call, so records that
// arrive between the two may be ordered by time alone. Closing the response before that call would free one of the page's
// streams, but the page would search the log up to three times.

// maxBytesAhead bounds the results that a feed holds in order to spare its prescan.
const maxBytesAhead = 1 << 20

// readAhead buffers the first results of a served feed. If they are all, it sets pending from them. That spares a prescan,
// or corrects one that the log has outgrown. skipped is where the feed counts damaged lines.
func (f *feed) readAhead(skipped *source.SkipCounts) error {
	if _, served := f.target.Source.(source.Served); !served || f.external {
		return nil
	}
	skippedBefore := *skipped
	runs := newRunCollector()
	for size := 0; size < maxBytesAhead; {
		found, more := f.next()
		if !more {
			if *skipped == skippedBefore { // a prescan also finds the seqs of damaged lines, which affect the order
				f.pending = runs.seqs
			}
			return f.err
		}
		runs.add(found.Line)
		found.Line = bytes.Clone(found.Line)
		f.ahead = append(f.ahead, found)
		size += len(found.Line) + len(found.Notice)
	}
	return nil
}

// take returns the feed's next result, beginning with those that were read ahead.
func (f *feed) take() (found source.Result, more bool) {
	if len(f.ahead) == 0 {
		f.ahead = nil
		return f.next()
	}
	found = f.ahead[0]
	f.ahead = f.ahead[1:]
	return found, true
}
