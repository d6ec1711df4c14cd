package reader

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Tail reads the committed records of a log, and goes on at the same place after a restart. The collector tells it how far
// the log is committed. What is committed never changes, so a Tail need not remember what it has read, as Follow must.
type Tail struct {
	Place   layout.Place // behind the last record that Next returned or left out
	Missed  int          // files that were deleted or damaged before they were read
	Skipped int          // lines that are not records

	matcher *filter.Matcher
	path    string
	lines   *lines // nil: no file is open
	head    uint32 // of the open file, while it is being written
	end     int64  // how far the file may be read; math.MaxInt64 when nothing is added to it any more
	counted uint64 // the generation up to which Missed counts, so that it counts no file twice when Place is set back
}

// NewTail reads the log at path from a place on, or from its oldest file on if that is zero.
func NewTail(path string, f record.Filter, from layout.Place) *Tail {
	return &Tail{path: path, matcher: filter.NewMatcher(filter.Filter{Filter: f}), Place: from}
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
func (t *Tail) Next(ctx context.Context, committed layout.Place) ([]byte, error) {
	for {
		line, err := t.step(ctx, committed)
		if errors.Is(err, errDamaged) {
			t.miss(t.Place.Generation + 1)
			t.nextFile()
		} else if line != nil || err != nil {
			return line, err
		}
	}
}

// step opens a file, reads a line, or deals with a file's end.
func (t *Tail) step(ctx context.Context, committed layout.Place) ([]byte, error) {
	if t.lines == nil {
		return nil, t.open(committed)
	}
	line, err := t.lines.next(ctx)
	switch {
	case err == nil:
		if t.Place.Offset = t.lines.in.Offset; t.matcher.Match(line) {
			return line, nil
		}
		t.Skipped, t.lines.skipped = t.Skipped+t.lines.skipped.invalid+t.lines.skipped.long, skipped{}
	case err != io.EOF:
		return nil, err
	case t.end == math.MaxInt64:
		t.nextFile()
	case t.end == committed.Offset && t.Place.Generation == committed.Generation:
		return nil, io.EOF
	default:
		t.extend(committed)
	}
	return nil, nil
}

func (t *Tail) nextFile() {
	t.Close()
	t.Place = layout.Place{Generation: t.Place.Generation + 1}
}

// maxJump is more files than a log ever loses. A collector that took a Unix time in a name for a generation jumped further.
const maxJump = 10_000_000

// miss counts the files from that of t.Place up to another generation.
func (t *Tail) miss(upTo uint64) {
	if from := max(t.Place.Generation, t.counted); t.Place.Generation > 0 && from < upTo && upTo-from < maxJump {
		t.Missed, t.counted = t.Missed+int(upTo-from), upTo
	}
}

// open opens the file of t.Place or, if that was deleted, the next one.
func (t *Tail) open(committed layout.Place) error {
	switch {
	case committed.Generation == 0 || t.Place == layout.Place{Generation: committed.Generation + 1}:
		return io.EOF // the file is about to be written
	case t.Place.Generation > committed.Generation:
		t.Place, t.counted = layout.Place{}, 0 // the log is another one
	}
	files, err := layout.List(t.path)
	if err != nil || len(files) == 0 {
		return cmp.Or(err, io.EOF)
	}
	layout.Number(t.path, files)
	if last := &files[len(files)-1]; last.Active != nil {
		last.Generation = committed.Generation
	}
	i := slices.IndexFunc(files, func(f layout.File) bool { return f.Generation >= max(1, t.Place.Generation) })
	if i != len(files)-1 {
		layout.Close(files)
	}
	if i < 0 {
		return io.EOF
	}
	p := part{files[i]}
	if p.Generation > t.Place.Generation {
		if layout.AtEnd(t.path, t.Place) { // nothing of that file was missed
			t.Place = layout.Place{Generation: t.Place.Generation + 1}
		}
		t.miss(p.Generation)
		t.Place = layout.Place{Generation: p.Generation}
	}
	if t.lines, err = p.lines(t.Place.Offset); errors.Is(err, fs.ErrNotExist) {
		t.miss(p.Generation + 1) // it was deleted a moment ago
		t.nextFile()
		return nil
	} else if err != nil {
		return err
	}
	t.end, t.head = math.MaxInt64, 0
	if p.Active != nil {
		t.lines.close = func() { p.Active.Close() }
		t.extend(committed)
	}
	return nil
}

// extend has the file read as far as it is committed now.
func (t *Tail) extend(committed layout.Place) {
	head := part{layout.File{Active: t.lines.file}}.head()
	if t.head != 0 && head != t.head || t.Place.Generation > committed.Generation {
		t.Close() // somebody has emptied the file; the rest may be in a copy
		return
	}
	if t.head, t.end = head, committed.Offset; t.Place.Generation != committed.Generation {
		t.end = math.MaxInt64 // it has been rotated
	}
	t.lines.seek(min(t.lines.in.Offset, t.end), t.end)
}
