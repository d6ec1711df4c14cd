package reader

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Follow reads in turns. It pauses after a turn if it is Light, or if the log has grown more than twice as fast as it could read.
// Then it cannot keep up anyway, and the writer needs the processors. See docs/adr/0002.
const (
	pollEvery = 100 * time.Millisecond // the pause at the end of the log, and between Light turns
	lightTurn = 5 * time.Millisecond
	fullTurn  = 100 * time.Millisecond
	stepBack  = 400 * time.Millisecond // the pause of a reader that cannot keep up

	// maxBehind is how many bytes a Light reader has before it, at most.
	maxBehind = 128 << 20
)

// A turn says how things stood at its beginning, and when it ends.
type turn struct {
	end  time.Time
	read int64
	size int64 // of the file that is being written
}

func (t turn) over() bool { return !time.Now().Before(t.end) }

func (r *reader) beginTurn() {
	length := fullTurn
	if r.Light {
		length = lightTurn
	}
	r.turn = turn{end: time.Now().Add(length), read: r.read, size: part{layout.File{Path: r.source.Path}}.size()}
}

func (r *reader) nextTurn() error {
	if r.Light {
		return r.pause(pollEvery)
	}
	last := r.turn
	r.beginTurn()
	grown := r.turn.size - last.size
	if grown < 0 {
		grown = r.turn.size // at least: it was rotated
	}
	if grown > 2*(r.read-last.read) {
		return r.pause(stepBack)
	}
	return nil
}

func (r *reader) pause(d time.Duration) error {
	notes := r.skipped.notes()
	*r.skipped = skipped{}
	if !r.Light && !r.toldMisfits { // once: a follower has no end at which to count them
		misfits := filter.Misfits(r.matcher)
		notes, r.toldMisfits = append(notes, misfits...), misfits != nil
	}
	if err := showNotes(r.show, notes); err != nil {
		return err
	}
	defer r.beginTurn()
	return r.wait(d)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// tooMuch reports whether files have more than maxBehind of text behind an offset in the first.
func tooMuch(all []part, offset int64) bool {
	text := -offset
	for _, p := range all {
		if text += p.text(); text > maxBehind {
			return true
		}
	}
	return false
}
