package follow

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Tail reads the committed records of a log, and can resume at the same place after a restart. The collector passes it the
// committed position. Committed data never changes, so unlike an [ActiveFile], a Tail needs no deduplication.
type Tail struct {
	Cursor      layout.Cursor // after the last record that Next returned or filtered out
	MissedFiles int           // files that were deleted or damaged before they were read

	// Settled is the position before which no file counts as missed, if Cursor is rewound. The Tail moves it past the files that it
	// counts. The caller may move it past the records that it no longer needs.
	Settled layout.Cursor

	matcher   *filter.Matcher
	path      string
	lines     *logfile.LineReader // nil if no file is open
	active    *os.File            // the open file, if it was opened as the active file; lines does not close it
	headHash  uint32              // of the open file, if it was opened as the active file
	complete  bool                // the open file has been rotated, so all of it is committed
	readLimit int64               // the committed offset in the open file, unless it is complete
}

// NewTail returns a Tail for the log at path. It starts at from, or at the oldest file if from is zero.
func NewTail(path string, f record.Filter, from layout.Cursor) *Tail {
	return &Tail{path: path, matcher: filter.NewMatcher(filter.Filter{Filter: f}), Cursor: from}
}

// Close closes the file that is being read.
func (t *Tail) Close() {
	if t.lines != nil {
		t.lines.Close()
		t.lines = nil
	}
	if t.active != nil {
		t.active.Close()
		t.active = nil
	}
}

// Next returns the next record that passes the filter, without its newline. The result is valid until the next call. Next
// returns io.EOF when all committed records have been read.
func (t *Tail) Next(ctx context.Context, committed layout.Cursor) ([]byte, error) {
	for {
		line, err := t.nextLine(ctx, committed)
		switch {
		case errors.Is(err, logfile.ErrDamaged):
			t.skipTo(t.Cursor.Generation + 1)
		case err != nil:
			return nil, err
		case t.matcher.Match(line):
			return line, nil
		}
	}
}

// nextLine returns the next committed record, whichever file it is in, or io.EOF.
func (t *Tail) nextLine(ctx context.Context, committed layout.Cursor) ([]byte, error) {
	for {
		for t.lines == nil {
			if err := t.open(committed); err != nil {
				return nil, err
			}
		}
		line, err := t.lines.Next(ctx)
		switch {
		case err == nil:
			t.Cursor.Offset = t.lines.Offset()
			if line != nil { // otherwise it was overlong or no record
				return line, nil
			}
		case err != io.EOF:
			return nil, err
		case t.complete:
			t.nextFile()
		case t.isLimitedTo(committed):
			return nil, io.EOF
		default:
			t.extendReadLimit(committed)
		}
	}
}

// isLimitedTo reports whether the read limit is already at the committed position.
func (t *Tail) isLimitedTo(committed layout.Cursor) bool {
	return t.readLimit == committed.Offset && t.Cursor.Generation == committed.Generation
}

func (t *Tail) nextFile() {
	t.Close()
	t.Cursor = layout.Cursor{Generation: t.Cursor.Generation + 1}
}

// skipTo moves t.Cursor to the start of a later generation, and counts the files whose records that leaves unread.
func (t *Tail) skipTo(generation uint64) {
	from, to := t.Cursor, layout.Cursor{Generation: generation}
	if from.Before(t.Settled) {
		from = t.Settled
	}
	if t.Cursor.Generation > 0 && from.Before(to) {
		_, deleted := FindUnread(t.path, PlaceAt(from), []logfile.File{{Generation: generation}})
		if deleted > 0 {
			t.MissedFiles += int(deleted)
			t.Settled = to
		}
	}
	t.Close()
	t.Cursor = to
}

// isOutdated reports whether the writer has rotated the log since committed.
func (t *Tail) isOutdated(committed layout.Cursor) bool {
	state, name, _ := layout.ReadState(t.path)
	return state.NextGen(name) > committed.Generation
}

// open opens the file of t.Cursor or, if that was deleted, the next one. If the file disappears or is emptied meanwhile, none is
// open afterwards, and the caller tries again.
func (t *Tail) open(committed layout.Cursor) error {
	switch {
	case committed.Generation == 0 || t.Cursor == layout.Cursor{Generation: committed.Generation + 1}:
		return io.EOF // the file is not written yet
	case t.Cursor.Generation > committed.Generation:
		t.Cursor, t.Settled = layout.Cursor{}, layout.Cursor{} // the log was replaced; start over
	}
	files, err := layout.List(t.path)
	if err != nil || len(files) == 0 {
		return cmp.Or(err, io.EOF)
	}
	layout.AssignGenerations(t.path, files)
	if last := &files[len(files)-1]; last.ActiveHandle != nil {
		last.Generation = committed.Generation
	}
	i := slices.IndexFunc(files, func(f layout.File) bool { return f.Generation >= max(1, t.Cursor.Generation) })
	if i != len(files)-1 {
		layout.CloseFiles(files)
	}
	if i < 0 {
		return io.EOF
	}
	p := logfile.File{File: files[i]}
	if p.Generation > committed.Generation && t.isOutdated(committed) {
		return io.EOF // going on would overtake committed, which looks like a replaced log
	}
	if p.Generation > t.Cursor.Generation {
		t.skipTo(p.Generation)
	}
	t.lines, err = p.OpenLines(t.Cursor.Offset)
	if errors.Is(err, fs.ErrNotExist) {
		t.skipTo(p.Generation + 1) // deleted since the listing
		return nil
	} else if err != nil {
		return err
	}
	t.complete = p.ActiveHandle == nil
	t.headHash = 0
	if !t.complete {
		t.active = p.ActiveHandle
		t.extendReadLimit(committed)
	}
	return nil
}

// extendReadLimit moves the read limit of the open file to the committed position, or lifts it if the file has been rotated.
func (t *Tail) extendReadLimit(committed layout.Cursor) {
	head := logfile.File{ActiveHandle: t.lines.File()}.Head()
	if t.headHash != 0 && head != t.headHash || t.Cursor.Generation > committed.Generation {
		t.Close() // the file was emptied; the rest may be in a copy
		return
	}
	t.headHash = head
	t.complete = t.Cursor.Generation != committed.Generation
	if t.complete {
		t.lines.SetRange(t.lines.Offset(), endOfFile)
		return
	}
	t.readLimit = committed.Offset
	t.lines.SetRange(min(t.lines.Offset(), t.readLimit), t.readLimit)
}
