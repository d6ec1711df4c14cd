package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// pageScanLimit is how many bytes of text are searched before a partly filled page is returned. Rare matches thus arrive a few
// at a time, instead of all at the end of the search.
const pageScanLimit = 32 << 20

// A pagedSearch caches the span of a request, since finding a job can take a read of the whole log.
type pagedSearch struct {
	source Source

	filesKey [3]uint32 // the cache key of the fields below: the number of files, and the heads of the first and last
	from, to position
	skipper  skipper
	req      source.Request // its filter includes the test for the job
}

// NewPager implements [source.Seeker]. A compressed file is read from its start.
func (s Source) NewPager() source.Pager { return &pagedSearch{source: s} }

func (c *pagedSearch) Page(ctx context.Context, at source.PageRange, resolve func() (source.Request, error)) (source.Page, error) {
	all, done, err := c.source.open()
	if err != nil {
		return source.Page{}, err
	}
	defer done()
	if err := c.locate(ctx, all, resolve); err != nil {
		return source.Page{}, err
	}
	r := &reader{Emitter: emit.New(c.req, source.Sink{Skipped: new(source.SkipCounts)})}
	r.Progress = at.Progress
	s := span{all, c.from, c.to, c.skipper}
	r.searcher = &searcher{scanner: filter.NewScanner(r.Filter)}
	p := &pager{reader: r, span: s, limit: at.Limit, origin: position{file: -1}}
	if at.From != "" {
		p.origin, err = findBookmark(all, at.From)
		if err != nil {
			return source.Page{}, err
		}
	}
	for i := s.from.file; i <= s.to.file; i++ {
		p.totalBytes += all[i].Size()
	}
	if at.Forward {
		return p.forward(ctx)
	}
	return p.backward(ctx)
}

// locate finds the span and the filter of the request. It recomputes them only after a rotation or deletion.
func (c *pagedSearch) locate(ctx context.Context, all []logfile.File, resolve func() (source.Request, error)) error {
	last := all[len(all)-1]
	files := [3]uint32{uint32(len(all)), all[0].Head(), last.Head()}
	if files == c.filesKey {
		return nil
	}
	req, err := resolve()
	if err != nil {
		return err
	}
	size, compressed := last.Stat()
	r := &reader{source: c.source, Emitter: emit.New(req, source.Sink{Skipped: new(source.SkipCounts)})}
	s, err := r.locate(ctx, all)
	if err != nil {
		return err
	}
	if req.Job != "" && s.to == fullSpan(all).to && !compressed {
		s.to.offset = size // records appended later may belong to another job
	}
	c.filesKey = files
	c.from = s.from
	c.to = s.to
	c.skipper = s.skipper
	c.req = r.Request
	return nil
}

// A bookmark consists of a file's index in the list, its head, and the offset of a line in its text.
const bookmarkFormat = "%d-%x-%d"

func findBookmark(all []logfile.File, bookmark string) (at position, err error) {
	var head uint32
	_, err = fmt.Sscanf(bookmark, bookmarkFormat, &at.file, &head, &at.offset)
	if err != nil || at.offset < 0 {
		return at, source.ErrBadBookmark
	}
	for at.file = min(at.file, len(all)-1); at.file >= 0; at.file-- { // retention lowers a file's index
		if all[at.file].Head() != head {
			continue
		}
		if size, compressed := all[at.file].Stat(); compressed || at.offset < size {
			return at, nil
		}
	}
	return at, source.ErrBookmarkGone
}

// A pager reads one page of a source.
type pager struct {
	*reader
	span   span
	origin position // of the bookmark; its file is -1 if there is none
	limit  int
}

type pageMatch = emit.Match[position]

func (p *pager) isFull(found int) bool {
	return found >= p.limit || found > 0 && p.bytesRead > pageScanLimit
}

func (p *pager) forward(ctx context.Context) (source.Page, error) {
	var found []pageMatch
	p.span.advance(p.origin)
	for i := p.span.from.file; i <= p.span.to.file; i++ {
		for _, w := range p.span.rangesToRead(i) {
			err := p.search(ctx, i, w.from, w.to, func(line []byte, at position) error {
				if p.isFull(len(found)) {
					return source.ErrStop
				}
				if line != nil && at != p.origin {
					found = append(found, pageMatch{Line: slices.Clone(line), At: at})
				}
				return nil
			})
			if errors.Is(err, source.ErrStop) {
				return p.page(found, true), nil
			} else if err != nil {
				return source.Page{}, err
			}
		}
	}
	return p.page(found, false), nil
}

func (p *pager) backward(ctx context.Context) (source.Page, error) {
	if p.origin.file >= 0 && p.origin.before(p.span.to) {
		p.span.to = p.origin
	}
	if !p.span.from.before(p.span.to) {
		return source.Page{}, nil
	}
	var found []pageMatch
	more := false
	err := p.span.eachChunkBackward(func(i int, begin, end int64) error {
		last := emit.Ring[position]{Limit: p.limit - len(found)}
		err := p.search(ctx, i, begin, end, func(line []byte, at position) error {
			if line != nil {
				last.Add(line, at)
			}
			return nil
		})
		found = append(last.InOrder(), found...)
		more = last.Added > last.Limit
		return err
	}, func(begin position) bool {
		enough := p.isFull(len(found))
		more = more || enough && begin != p.span.from
		return enough
	})
	return p.page(found, more), err
}

// search calls visit for each match between two offsets of a file, and with a nil line after each block. An end of
// math.MaxInt64 means the end of the file.
func (p *pager) search(ctx context.Context, file int, begin, end int64, visit func(line []byte, at position) error) error {
	l, err := p.span.files[file].OpenLines(begin)
	if err != nil {
		return logfile.IgnoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.Close()
	l.AssumeComplete()
	stored := int64(0)
	if !l.Compressed() {
		stored = begin
	}
	err = l.EachBlock(ctx, end, func(block []byte) error {
		if p.Progress != nil {
			now := l.Offset()
			if l.Compressed() {
				now = l.StoredOffset()
			}
			p.doneBytes = p.doneBytes + now - stored
			stored = now
			p.Progress(min(p.doneBytes, p.totalBytes), p.totalBytes)
		}
		offset := l.Offset() - int64(len(block))
		for from, to := range p.searcher.scanner.Candidates(block) {
			line, _ := p.searcher.Canonicalize(layout.TrimLine(block[from:to]))
			if line == nil || !p.Matcher.Match(line) || !p.Validate(line) {
				continue
			}
			if err := visit(line, position{file, offset + int64(from)}); err != nil {
				return err
			}
		}
		p.bytesRead += int64(len(block))
		return visit(nil, position{})
	})
	if err == logfile.ErrEndOfText {
		return nil
	}
	return logfile.IgnoreEOFOrDamage(err)
}

func (p *pager) page(found []pageMatch, more bool) source.Page {
	page := source.Page{More: more}
	heads := map[int]uint32{}
	for _, f := range found {
		if p.Filter.OutputsJob() {
			f.Line = p.Filter.JobOf.AppendWithJob(nil, f.Line)
		}
		if _, known := heads[f.At.file]; !known {
			heads[f.At.file] = p.span.files[f.At.file].Head()
		}
		bookmark := fmt.Sprintf(bookmarkFormat, f.At.file, heads[f.At.file], f.At.offset)
		page.Records = append(page.Records, source.PageRecord{Line: f.Line, Bookmark: bookmark})
	}
	return page
}
