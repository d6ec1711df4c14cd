package directory

import (
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A follower reads in time slices. It pauses after one if it is Throttled, or if the log grew by more than twice what it read. In
// that case it cannot keep up anyway, and the writer needs the CPU. See docs/adr/0002.
const (
	throttledTimeSlice = 5 * time.Millisecond
	fullTimeSlice      = 100 * time.Millisecond
	behindPause        = 400 * time.Millisecond // the pause of a reader that cannot keep up

	// maxBacklog is how many unread bytes a throttled reader tolerates before it skips ahead.
	maxBacklog = 128 << 20
)

// A timeSlice holds a deadline, and the bytes read and the file size at its start.
type timeSlice struct {
	deadline       time.Time
	startBytesRead int64
	startFileSize  int64 // of the active file
}

func (t timeSlice) expired() bool { return !time.Now().Before(t.deadline) }

func (r *reader) beginTimeSlice() {
	length := fullTimeSlice
	if r.Throttled {
		length = throttledTimeSlice
	}
	r.slice = timeSlice{
		deadline:       time.Now().Add(length),
		startBytesRead: r.bytesRead,
		startFileSize:  logfile.File{File: layout.File{Path: r.source.Path}}.Size(),
	}
}

func (r *reader) nextTimeSlice() error {
	if r.Throttled {
		return r.pause(source.PollEvery)
	}
	last := r.slice
	r.beginTimeSlice()
	grown := r.slice.startFileSize - last.startFileSize
	if grown < 0 {
		grown = r.slice.startFileSize // the file was rotated, so this is a lower bound
	}
	if grown > 2*(r.bytesRead-last.startBytesRead) {
		return r.pause(behindPause)
	}
	return nil
}

func (r *reader) pause(d time.Duration) error {
	notes := r.Skipped.Notes()
	*r.Skipped = source.SkipCounts{}
	if !r.Throttled && !r.warningsReported { // report them once, since a follower has no end at which to total them
		warnings := filter.Warnings(r.Matcher)
		notes, r.warningsReported = append(notes, warnings...), warnings != nil
	}
	if err := source.ShowNotes(r.Show, notes); err != nil {
		return err
	}
	defer r.beginTimeSlice()
	return r.Wait(d)
}

// exceedsBacklog reports whether the files hold more than maxBacklog bytes of text after an offset in the first.
func exceedsBacklog(all []logfile.File, offset int64) bool {
	text := -offset
	for _, p := range all {
		text += p.EstimateTextSize()
		if text > maxBacklog {
			return true
		}
	}
	return false
}
