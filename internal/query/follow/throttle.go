package follow

import (
	"time"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A follower reads in time slices. It pauses after one if it is Throttled, or if the log grew by more than twice what it read. In
// that case it cannot keep up anyway, and the writer needs the CPU. See docs/adr/0002.
const (
	throttledTimeSlice = 5 * time.Millisecond
	fullTimeSlice      = 100 * time.Millisecond
	behindPause        = 400 * time.Millisecond // the pause of a reader that cannot keep up

	// MaxBacklog is how many unread bytes a throttled reader tolerates before it skips ahead.
	MaxBacklog = 128 << 20
)

// A Throttle times a follower's slices. Its methods take the bytes that the follower has read in all.
type Throttle struct {
	Path      string // of the active file
	Throttled bool   // see [source.Request]

	deadline       time.Time
	startBytesRead int64
	startFileSize  int64
}

// Begin starts a time slice. Call it after every pause.
func (t *Throttle) Begin(bytesRead int64) {
	length := fullTimeSlice
	if t.Throttled {
		length = throttledTimeSlice
	}
	t.deadline = time.Now().Add(length)
	t.startBytesRead = bytesRead
	t.startFileSize = logfile.File{Path: t.Path}.Size()
}

// Expired reports whether the time slice is over.
func (t *Throttle) Expired() bool { return !time.Now().Before(t.deadline) }

// Next returns the pause after an expired time slice. If that is 0, the next slice has begun.
func (t *Throttle) Next(bytesRead int64) time.Duration {
	if t.Throttled {
		return source.PollEvery
	}
	last := *t
	t.Begin(bytesRead)
	grown := t.startFileSize - last.startFileSize
	if grown < 0 {
		grown = t.startFileSize // the file was rotated, so this is a lower bound
	}
	if grown > 2*(bytesRead-last.startBytesRead) {
		return behindPause
	}
	return 0
}

// ExceedsBacklog reports whether the files hold more than MaxBacklog bytes of text after an offset in the first.
func ExceedsBacklog(all []logfile.File, offset int64) bool {
	text := -offset
	for _, p := range all {
		text += p.EstimateTextSize()
		if text > MaxBacklog {
			return true
		}
	}
	return false
}
