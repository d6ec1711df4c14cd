package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const tooFast = "records skipped: live tail cannot keep up"

// A reader goes through the files of one source.
type reader struct {
	*shower
	source  Source
	skipper skipper
	read    int64 // bytes
	limit   int64 // it ends when it has read so many; 0: no limit

	// Each is made when it is first needed.
	searcher *searcher
	found    Batch // of searcher
	pool     *pool
	probe    *reader // counts matches from the end of the log

	// Of the file that is being read.
	end   int64
	ahead []stretch // to be read, the current one first

	done, total int64 // stored bytes of the files before it, and of all

	rotated uint64 // generation of the newest rotated file that it has passed
	unnamed uint64 // files that it has read since, and whose generations it does not know
	active  uint64 // generation of the file that was being written at the start, at least; 0: unknown or passed
	renamed bool   // another program rotates the files too, so generations may be left out

	// Of Follow.
	passed []uint32 // heads of the newest files that it has passed
	resume int64    // how far the last of them was read when somebody emptied it
	turn   turn
	watch  *jobWatch // of a Request with UntilEnd

	toldMisfits bool
}

// walk reads one source.
func (s Source) walk(ctx context.Context, req Request, out output) error {
	if s.foreign {
		return s.walkForeign(ctx, req, out)
	}
	r := &reader{source: s, shower: newShower(req, out)}
	if r.UntilEnd {
		if err := r.watchJob(ctx); err != nil {
			return err
		}
	}
	err := r.first(ctx)
	for err == nil && r.wait != nil {
		err = r.newer(ctx)
	}
	if err != nil && err != errJobOver {
		return err
	}
	if r.watch != nil && r.watch.stranded {
		if note := s.Undelivered(); note != "" {
			if err := r.missed(note); err != nil {
				return err
			}
		}
	}
	matchers := []*filter.Matcher{r.matcher}
	if r.pool != nil {
		for _, w := range r.pool.workers {
			matchers = append(matchers, w.matcher)
		}
	}
	return showNotes(r.show, filter.Misfits(matchers...))
}

// first reads the files that are there now, from where the request begins.
func (r *reader) first(ctx context.Context) error {
	written, _ := layout.Committed(r.source.Dir, r.source.Name) // before the listing, so that it is not newer; zero without a journal
	all, done, err := r.source.open()
	if len(all) == 0 && errors.Is(err, ErrNoLog) && r.wait != nil {
		if r.From.Head != 0 {
			return r.fileDeleted()
		}
		return nil
	} else if err != nil {
		return err
	}
	defer done()
	asked, err := r.locate(ctx, all)
	if err != nil {
		return err
	}
	r.skipper = asked.skipper
	if r.wait != nil {
		r.skipper.index = nil // it knows files by their paths, which rotation gives to others
	}
	readsPeriod := !r.Filter.Until.IsZero() && r.Last == 0 && !r.Light
	if readsPeriod && r.skipper.index != nil {
		if err := asked.summarize(ctx); err != nil {
			return err
		}
	}
	if asked.to.offset >= 0 {
		r.wait = nil // that job is over
	}
	for _, p := range all {
		r.renamed = r.renamed || p.Scheme > layout.Own
	}
	before, ahead := all[:asked.from.part], all[asked.from.part:asked.to.part+1]
	r.rotated = max(newestRotated(before)+1, ahead[0].Generation) - 1
	for _, p := range before[max(0, len(before)-maxPassed):] {
		r.pass(p)
	}
	for i := 0; r.Progress != nil && i < len(ahead); i++ {
		r.total += ahead[i].size()
	}
	r.active = written.Generation
	r.beginTurn()
	return r.parts(ctx, ahead, asked.from.offset, asked.to.offset)
}

// open returns the source's files; at least one, unless there is an error.
func (s Source) open() (all []part, done func(), err error) {
	if all, done, err = openParts(s.Path); err != nil {
		return nil, nil, err
	} else if len(all) == 0 {
		return nil, nil, fmt.Errorf("%w: %s", ErrNoLog, s.Path)
	}
	if !strings.Contains(filepath.Base(s.Path), "json") {
		if line, _ := all[len(all)-1].FirstLine(); len(line) > 0 && line[0] != '{' {
			done()
			return all, nil, fmt.Errorf("%w: %s is text", ErrNoLog, s.Path)
		}
	}
	return all, done, nil
}

// parts reads files one after another: the first from an offset, the last up to one unless that is -1.
func (r *reader) parts(ctx context.Context, all []part, from, to int64) error {
	for i, p := range all {
		if r.missingBefore(all, i) {
			if err := r.fileDeleted(); err != nil {
				return err
			}
		}
		if p.Generation > 0 {
			r.rotated, r.unnamed = p.Generation, 0
		}
		if p.Active == nil {
			r.pass(p)
		}
		if r.end = math.MaxInt64; i == len(all)-1 && to >= 0 {
			r.end = to
		}
		var err error
		if r.Light && p.Active == nil && tooMuch(all[i:], from) {
			err = r.missed(tooFast)
		} else if err = r.part(ctx, p, from); errors.Is(err, errDamaged) {
			err = r.missed("records are missing here: " + err.Error())
		}
		if err != nil {
			return err
		}
		if from = 0; r.Progress != nil {
			r.done += p.size()
		}
	}
	return nil
}

// missingBefore reports whether the numbers of the files show that one is missing before all[i].
func (r *reader) missingBefore(all []part, i int) bool {
	p := all[i]
	generation := p.Generation
	if p.Active != nil && i > 0 && r.active < maxJump {
		generation = r.active
	}
	if i == len(all)-1 {
		r.active = 0
	}
	r.renamed = r.renamed || p.Scheme > layout.Own
	return !r.renamed && generation > r.rotated+r.unnamed+1 || i > 0 && layout.MissingBetween(all[i-1].File, p.File) > 0
}

func (r *reader) fileDeleted() error {
	return r.missed("records may be missing here: a log file was deleted from " + r.source.Dir)
}

func (r *reader) part(ctx context.Context, p part, offset int64) error {
	if r.instead != nil {
		err := r.instead(p)
		if errors.Is(err, fs.ErrNotExist) {
			return r.fileDeleted()
		}
		return err
	}
	r.ahead = r.skipper.wanted(p, stretch{offset, r.end})
	if len(r.ahead) == 0 {
		if p.Active != nil { // only a file that does not grow is skipped to its end
			r.wait = nil
		}
		return nil
	}
	r.end = r.ahead[len(r.ahead)-1].to
	l, err := p.lines(r.ahead[0].from)
	if errors.Is(err, fs.ErrNotExist) {
		return r.fileDeleted()
	} else if err != nil {
		return err
	}
	defer l.close()
	if p.Active != nil && l.packed {
		r.wait = nil // a compressed file that was named does not grow
	}
	if p.Active != nil && r.wait != nil {
		return r.growing(ctx, p, l)
	}
	if r.Committed {
		if r.at.Head = p.head(); p.Active != nil {
			r.end = min(r.end, r.source.committed(p))
		}
	}
	for l.final = true; ; {
		if atEnd, err := r.some(ctx, l); err != nil || atEnd {
			return err
		}
		if err := r.nextTurn(); err != nil {
			return err
		}
	}
}

// some shows the next lines of a file: up to its end, or the end of Follow's turn.
func (r *reader) some(ctx context.Context, l *lines) (atEnd bool, err error) {
	defer r.skipped.take(&l.skipped)
	defer func() { r.pool.stop() }() // also if show panics
	for err == nil && l.in.Offset < r.end {
		err = r.piece(ctx, l)
		if err == nil && r.wait != nil && r.turn.over() {
			return false, nil
		}
	}
	if err == errEndOfText {
		err = nil
	}
	err = cmp.Or(r.pool.flush(), err)
	return err == nil, err
}

// pieceSize is how much of a file is read between two looks at the clock, the time index and the limits.
const pieceSize = 64 << 10

func (r *reader) piece(ctx context.Context, l *lines) error {
	if err := r.betweenPieces(l); err != nil {
		return err
	}
	end := min(r.end, l.in.Offset+pieceSize)
	switch {
	case r.Committed:
		return r.eachLine(ctx, l, end)
	case !r.usePool():
		return r.searchPiece(ctx, l, end)
	case len(r.ahead) > 1 && !l.packed:
		return r.searchAhead(ctx, l, min(r.end, r.ahead[0].to))
	}
	return r.searchAhead(ctx, l, r.end)
}

func (r *reader) betweenPieces(l *lines) error {
	for ; len(r.ahead) > 1 && r.ahead[0].to <= l.in.Offset && !l.packed; r.ahead = r.ahead[1:] {
		l.seek(max(l.in.Offset, r.ahead[1].from), math.MaxInt64)
	}
	if r.Progress != nil {
		at, _ := l.stored.Seek(0, io.SeekCurrent)
		r.Progress(min(r.done+at, r.total), r.total)
	}
	if r.ref.Seq > 0 && r.any && r.limit == 0 {
		r.limit = r.read + near // the run may have ended
	}
	if r.limit > 0 && r.read > r.limit {
		return errEnough
	}
	return nil
}
