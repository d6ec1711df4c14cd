package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Tail reads the committed records of a log, and goes on at the same place after a restart. The collector tells it how far
// the log is committed. What is committed never changes, so a Tail need not remember what it has read, as Follow must.
type Tail struct {
	Place  logdir.Place // behind the last record that Next returned or left out
	Missed int          // files that were deleted before they were read

	*matcher
	path    string
	lines   *lines // nil: no file is open
	end     int64  // how far the file may be read; math.MaxInt64 when nothing is added to it any more
	counted uint64 // the generation up to which Missed counts, so that it counts no file twice when Place is set back
}

// NewTail reads the log at path from a place on, or from its oldest file on if that is zero.
func NewTail(path string, f record.Filter, from logdir.Place) *Tail {
	return &Tail{path: path, matcher: newMatcher(Query{Filter: f}), Place: from}
}

// Close closes the file that is being read.
func (t *Tail) Close() {
	if t.lines != nil {
		t.lines.close()
		t.lines = nil
	}
}

// Next returns the next record that passes the filter, without its newline and valid until the next call. io.EOF means that
// all is read that is committed.
func (t *Tail) Next(ctx context.Context, committed logdir.Place) ([]byte, error) {
	for {
		if t.lines == nil {
			if err := t.open(committed); err != nil {
				return nil, err
			}
		}
		line, err := t.lines.next(ctx)
		switch {
		case err == nil:
			if t.Place.Offset = t.lines.offset; t.match(line) {
				return line, nil
			}
		case !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
			return nil, fmt.Errorf("read the log: %w", err)
		case t.end == math.MaxInt64:
			t.Close()
			t.Place = logdir.Place{Generation: t.Place.Generation + 1}
		case t.end == committed.Offset && t.Place.Generation == committed.Generation:
			return nil, io.EOF
		default:
			t.extend(committed)
		}
	}
}

// open opens the file of t.Place or, if that was deleted, the next one.
func (t *Tail) open(committed logdir.Place) error {
	switch {
	case committed.Generation == 0 || t.Place == logdir.Place{Generation: committed.Generation + 1}:
		return io.EOF // the file is about to be written
	case t.Place.Generation > committed.Generation:
		t.Place, t.counted = logdir.Place{}, 0 // the log is another one
	}
	all, err := openParts(t.path)
	if err != nil || len(all) == 0 {
		return cmp.Or(err, io.EOF)
	}
	active := &all[len(all)-1]
	if active.file != nil {
		active.generation = committed.Generation
	}
	i := slices.IndexFunc(all, func(p part) bool { return p.generation >= t.Place.Generation })
	if active.file != nil && i != len(all)-1 {
		active.file.Close()
	}
	if i < 0 {
		return io.EOF
	}
	p := all[i]
	if before := t.Place.Generation; p.generation > before {
		t.Place = logdir.Place{Generation: p.generation}
		if before > 0 {
			t.Missed += int(p.generation - max(before, t.counted))
			t.counted = p.generation
		}
	}
	if t.lines, err = p.lines(t.Place.Offset); errors.Is(err, fs.ErrNotExist) {
		return t.open(committed) // it was deleted a moment ago
	} else if err != nil {
		return err
	}
	t.end = math.MaxInt64
	if p.file != nil {
		t.lines.close = func() { p.file.Close() }
		t.extend(committed)
	}
	return nil
}

// extend has the file read as far as it is committed now.
func (t *Tail) extend(committed logdir.Place) {
	if t.end = committed.Offset; t.Place.Generation != committed.Generation {
		t.end = math.MaxInt64 // it has been rotated
	}
	t.lines.offset = min(t.lines.offset, t.end) // somebody may have emptied the file
	t.lines.in.Reset(io.NewSectionReader(t.lines.file, t.lines.offset, t.end-t.lines.offset))
}
