package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"
)

// Read calls show for the records of the log at path that are asked for, oldest first, and returns when there are no more.
func Read(ctx context.Context, path string, q Query, show func(Found) error) error {
	r := &reader{path: path, show: newShower(q, show)}
	return r.first(ctx, q)
}

// A Ref names one record.
type Ref struct {
	Time time.Time
	Run  string
	Seq  uint64
}

// near is how many bytes of the log Around reads on each side of its record.
const near = 64 << 20

// Around calls show for one record, and for up to n records of its run before and after it.
func Around(ctx context.Context, path string, ref Ref, n int, show func(Found) error) error {
	r, behind := &reader{path: path}, -1
	r.show = newShower(Query{Run: ref.Run, Around: n, seq: ref.Seq}, func(f Found) error {
		if f.Missed != "" {
			return nil
		}
		if f.Match {
			r.limit = r.read + near // the run may have ended
		}
		if f.Match || behind >= 0 {
			behind++
		}
		if err := show(f); err != nil || behind < n {
			return err
		}
		return errEnough
	})
	if err := r.first(ctx, Query{Since: ref.Time, seq: ref.Seq}); !errors.Is(err, errEnough) {
		return err
	}
	return nil
}

var errEnough = errors.New("there is nothing more to look for")

// A reader goes through the files of a log.
type reader struct {
	path  string
	show  *shower
	read  int64 // bytes
	limit int64 // it ends when it has read so many; 0: no limit

	rotated uint64 // generation of the newest rotated file that it has passed
	unnamed uint64 // files that it has read since, and whose generations it does not know

	// Of Follow.
	idle func() error
	head []byte // first line of the file that was being written when it was read
	turn turn
}

// first reads the files that are there now, from where q begins.
func (r *reader) first(ctx context.Context, q Query) error {
	all, err := openParts(r.path)
	if err != nil {
		return err
	}
	defer closeParts(all)
	if len(all) == 0 {
		if r.idle == nil {
			return fmt.Errorf("%w: %s", ErrNoLog, r.path)
		}
		return nil
	}
	if line, _ := all[len(all)-1].firstLine(ctx); len(line) > 0 && line[0] != '{' && !strings.Contains(filepath.Base(r.path), ".json") {
		return fmt.Errorf("%w: %s is text", ErrNoLog, r.path)
	}
	from, err := start(ctx, all, q)
	if err != nil {
		return err
	}
	if from.gaveUp {
		if err := r.show.missed(`older records were not searched; "collector logs" searches all`); err != nil {
			return err
		}
	}
	r.show.skip = from.skip
	r.beginTurn()
	if p := all[from.part]; p.file == nil {
		r.rotated = p.generation - 1
	} else if from.part > 0 {
		r.rotated = all[from.part-1].generation
	}
	return r.parts(ctx, all[from.part:], from.offset)
}

// parts reads files one after another, the first from an offset.
func (r *reader) parts(ctx context.Context, all []part, offset int64) error {
	for i, p := range all {
		if p.file == nil {
			if p.generation > r.rotated+r.unnamed+1 {
				if err := r.show.missed(deleted); err != nil {
					return err
				}
			}
			r.rotated, r.unnamed = p.generation, 0
		}
		var err error
		if r.show.Light && p.file == nil && tooMuch(all[i:], offset) {
			err = r.show.missed(tooFast)
		} else {
			err = r.part(ctx, p, offset)
		}
		if err != nil {
			return err
		}
		offset = 0
	}
	return nil
}

// What a reader says where it has left something out.
const (
	deleted = "records may be missing here: a log file was deleted"
	tooFast = "records are left out here: there are too many to read along"
)

func (r *reader) part(ctx context.Context, p part, offset int64) error {
	l, err := p.lines(offset)
	if errors.Is(err, fs.ErrNotExist) {
		return r.show.missed(deleted)
	} else if err != nil {
		return err
	}
	defer l.close()
	if r.idle != nil && p.file != nil {
		return r.growing(ctx, p, l)
	}
	for {
		if atEnd, err := r.some(ctx, l); err != nil || atEnd {
			return err
		}
	}
}

// some shows the next lines of a file: up to its end, or the end of Follow's turn.
func (r *reader) some(ctx context.Context, l *lines) (atEnd bool, err error) {
	for {
		if r.limit > 0 && r.read > r.limit {
			return false, errEnough
		}
		for end := l.offset + 64<<10; l.offset < end; { // the clock is too slow to ask for each line
			line, err := l.next(ctx)
			if errors.Is(err, io.ErrUnexpectedEOF) {
				return true, r.show.missed("records are missing here: " + l.file.Name() + " is cut off")
			} else if err != nil {
				return true, ignoreEnd(err)
			}
			r.read += int64(len(line)) + 1
			if err := r.show.line(line); err != nil {
				return false, err
			}
		}
		if r.idle != nil && r.turn.over() {
			return false, r.nextTurn(ctx)
		}
	}
}

// firstLine returns the first line of a file; nil if it has none, or is gone.
func (p part) firstLine(ctx context.Context) ([]byte, error) {
	l, err := p.lines(0)
	if err != nil {
		return nil, ignoreGone(err)
	}
	defer l.close()
	line, err := l.next(ctx)
	if err != nil {
		return nil, ignoreEnd(err)
	}
	return bytes.Clone(line), nil
}
