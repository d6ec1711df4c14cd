package directory

import (
	"context"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/follow"
)

// findTailStart searches backwards for a position before the newest r.Last matches. It sets r.MatchesToSkip to the
// number of extra matches after that position.
func (r *reader) findTailStart(ctx context.Context, s span) (position, error) {
	tail := tailSearch{span: s, want: max(0, r.Last), start: s.from}
	if r.Wait == nil {
		r.Remaining = tail.want // the log may grow between counting and showing
	}
	err := s.eachChunkBackward(func(i int, begin, end int64) error {
		matches, size, err := r.countMatches(ctx, s.files[i], begin, end)
		tail.add(position{i, begin}, matches, size)
		return err
	}, func(position) bool {
		return tail.hasEnough(r.ContextRecords) || r.Throttled && tail.exceedsBacklog()
	})
	r.MatchesToSkip = max(0, tail.matches-tail.want)
	if err == nil && r.Throttled && tail.exceedsBacklog() {
		err = r.ShowNote(program.RewriteCommands(`older records were not searched; "logbraid logs" searches all`))
	}
	return tail.start, err
}

// A tailSearch is the progress of a search for the newest matches of a span.
type tailSearch struct {
	span span
	want int // matches

	start        position // of the oldest chunk that was read
	matches      int
	bytesRead    int64
	contextBytes int64 // the part of bytesRead that precedes the oldest wanted match
}

// add counts a chunk, which is older than all that were added before.
func (t *tailSearch) add(start position, matches int, size int64) {
	if t.matches >= t.want {
		t.contextBytes += size
	}
	t.start = start
	t.matches += matches
	t.bytesRead += size
}

// hasEnough reports whether the search has the wanted matches, and has either found their context or searched far enough for it.
func (t *tailSearch) hasEnough(contextRecords int) bool {
	return t.matches >= t.want+contextRecords || t.contextBytes > contextScanBytes
}

// exceedsBacklog reports whether matches are missing, and the search for them would cost more than a throttled reader may spend.
func (t *tailSearch) exceedsBacklog() bool {
	if t.matches >= t.want || t.start == t.span.from {
		return false
	}
	cost := t.bytesRead
	if t.start.offset == 0 && t.start.file > t.span.from.file {
		next := t.span.files[t.start.file-1]
		if _, compressed := next.Stat(); compressed { // it can only be read whole
			cost += next.EstimateTextSize()
		}
	}
	return cost > follow.MaxBacklog/2
}
