package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// shortPage is how many bytes of text are searched before a partly filled page is returned. Rare matches thus arrive a few
// at a time, instead of all at the end of the search.
const shortPage = 32 << 20

var (
	errBookmark     = errors.New("not a bookmark of this log")
	errBookmarkGone = errors.New("this part of the log has been deleted; search again")
)

// A PageRequest selects consecutive matches. The zero value asks for the newest one.
type PageRequest struct {
	From    string // the bookmark of a record, which the page excludes; "" for the end of the log, or its start with Forward
	Forward bool
	Limit   int
	Scope   *PageScope // optional; shared by the pages of one search, which must not be requested concurrently
}

// A Page is consecutive matches, oldest first.
type Page struct {
	Records []Bookmarked
	More    bool // the log continues in the page's direction, perhaps without a match; never set without Records
}

// A Bookmarked is a record with its position. The bookmark survives rotation and compression.
type Bookmarked struct {
	Line     []byte
	Bookmark string
}

// Page returns up to Limit matches next to a bookmark, and reads only that part of the log. A compressed file is read from
// its start. So are a log with several sources and a foreign log, which have no positions to seek to.
//
// Page uses only the selection and Progress of req. It skips damage silently; Read reports it.
func (l *Log) Page(ctx context.Context, req Request, at PageRequest) (Page, error) {
	at.Limit = max(1, at.Limit)
	scope := cmp.Or(at.Scope, new(PageScope))
	req, err := scope.relate(ctx, l, req)
	if err != nil {
		return Page{}, err
	}
	if len(l.sources) != 1 || l.sources[0].foreign {
		return l.pageByNumber(ctx, req, at)
	}
	all, done, err := l.sources[0].open()
	if err != nil {
		return Page{}, err
	}
	defer done()
	if err := scope.locate(ctx, l, req, all); err != nil {
		return Page{}, err
	}
	req.Filter = scope.filter
	r, s := &reader{emitter: newEmitter(req, output{skipped: new(skipped)})}, span{all, scope.from, scope.to, scope.skipper}
	r.searcher = &searcher{scan: filter.NewScan(r.Filter)}
	p := &pager{reader: r, span: s, limit: at.Limit, origin: position{part: -1}}
	if at.From != "" {
		p.origin, err = findBookmark(all, at.From)
		if err != nil {
			return Page{}, err
		}
	}
	for i := s.from.part; i <= s.to.part; i++ {
		p.total += all[i].size()
	}
	if at.Forward {
		return p.forward(ctx)
	}
	return p.backward(ctx)
}

// A bookmark consists of a file's index in the list, its head, and the offset of a line in its text.
const bookmarkFormat = "%d-%x-%d"

func findBookmark(all []part, bookmark string) (at position, err error) {
	var head uint32
	_, err = fmt.Sscanf(bookmark, bookmarkFormat, &at.part, &head, &at.offset)
	if err != nil || at.offset < 0 {
		return at, errBookmark
	}
	for at.part = min(at.part, len(all)-1); at.part >= 0; at.part-- { // retention lowers a file's index
		if all[at.part].head() != head {
			continue
		}
		if size, packed := all[at.part].stat(); packed || at.offset < size {
			return at, nil
		}
	}
	return at, errBookmarkGone
}

// A pager reads one page of a source.
type pager struct {
	*reader
	span   span
	origin position // of the bookmark; its part is -1 if there is none
	limit  int
}

// A placedLine is a match and its position.
type placedLine struct {
	line []byte
	at   position
}

func (p *pager) enough(found int) bool { return found >= p.limit || found > 0 && p.read > shortPage }

func (p *pager) forward(ctx context.Context) (Page, error) {
	var found []placedLine
	p.span.advance(p.origin)
	for i := p.span.from.part; i <= p.span.to.part; i++ {
		for _, w := range p.span.wanted(i) {
			err := p.search(ctx, i, w.from, w.to, func(line []byte, at position) error {
				if p.enough(len(found)) {
					return errEnough
				}
				if line != nil && at != p.origin {
					found = append(found, placedLine{slices.Clone(line), at})
				}
				return nil
			})
			if errors.Is(err, errEnough) {
				return p.page(found, true), nil
			} else if err != nil {
				return Page{}, err
			}
		}
	}
	return p.page(found, false), nil
}

func (p *pager) backward(ctx context.Context) (Page, error) {
	if p.origin.part >= 0 && p.origin.before(p.span.to) {
		p.span.to = p.origin
	}
	if !p.span.from.before(p.span.to) {
		return Page{}, nil
	}
	var found []placedLine
	more := false
	err := p.span.piecesBack(func(i int, begin, end int64) error {
		last := lastMatches{limit: p.limit - len(found)}
		err := p.search(ctx, i, begin, end, func(line []byte, at position) error {
			if line != nil {
				last.add(line, at)
			}
			return nil
		})
		found, more = append(last.inOrder(), found...), last.added > last.limit
		return err
	}, func(begin position) bool {
		enough := p.enough(len(found))
		more = more || enough && begin != p.span.from
		return enough
	})
	return p.page(found, more), err
}

// search calls see for each match between two offsets of a file, and with a nil line after each block. An end of
// math.MaxInt64 means the end of the file.
func (p *pager) search(ctx context.Context, part int, begin, end int64, see func(line []byte, at position) error) error {
	l, err := p.span.all[part].lines(begin)
	if err != nil {
		return ignoreEnd(filesystem.IgnoreMissing(err))
	}
	defer l.close()
	l.final = true
	stored := int64(0)
	if !l.packed {
		stored = begin
	}
	err = l.blocks(ctx, end, func(block []byte) error {
		if p.Progress != nil {
			now := l.in.Offset
			if l.packed {
				now, _ = l.stored.Seek(0, io.SeekCurrent)
			}
			p.done, stored = p.done+now-stored, now
			p.Progress(min(p.done, p.total), p.total)
		}
		offset := l.in.Offset - int64(len(block))
		for from, to := range p.searcher.scan.Candidates(block) {
			line, _ := p.searcher.record(layout.TrimLine(block[from:to]))
			if line == nil || !p.matcher.Match(line) || !p.valid(line) {
				continue
			}
			if err := see(line, position{part, offset + int64(from)}); err != nil {
				return err
			}
		}
		p.read += int64(len(block))
		return see(nil, position{})
	})
	if err == errEndOfText {
		return nil
	}
	return ignoreEnd(err)
}

func (p *pager) page(found []placedLine, more bool) Page {
	page, heads := Page{More: more}, map[int]uint32{}
	for _, f := range found {
		if p.Filter.ShowsJob() {
			f.line = p.Filter.JobOf.Append(nil, f.line)
		}
		if _, known := heads[f.at.part]; !known {
			heads[f.at.part] = p.span.all[f.at.part].head()
		}
		page.Records = append(page.Records, Bookmarked{f.line, fmt.Sprintf(bookmarkFormat, f.at.part, heads[f.at.part], f.at.offset)})
	}
	return page
}

// lastMatches is a ring buffer of the last limit matches. It reuses the memory of evicted ones.
type lastMatches struct {
	limit, added int
	ring         []placedLine
}

func (m *lastMatches) add(line []byte, at position) {
	if len(m.ring) < m.limit {
		m.ring = append(m.ring, placedLine{})
	}
	slot := &m.ring[m.added%m.limit]
	slot.line, slot.at = append(slot.line[:0], line...), at
	m.added++
}

func (m *lastMatches) inOrder() []placedLine {
	oldest := m.added % m.limit
	return slices.Concat(m.ring[oldest:], m.ring[:oldest])
}

// pageByNumber is Page for a log that cannot seek. A bookmark is then the ordinal number of a match.
func (l *Log) pageByNumber(ctx context.Context, req Request, at PageRequest) (Page, error) {
	first, end := int64(0), int64(math.MaxInt64) // the page is the last Limit matches in [first, end)
	if at.From != "" {
		_, err := fmt.Sscanf(at.From, "n%d", &end)
		if err != nil || end < 0 {
			return Page{}, errBookmark
		}
		if at.Forward {
			first = end + 1
		}
	}
	if at.Forward {
		end = first + int64(at.Limit)
	}
	last, n := lastMatches{limit: at.Limit}, int64(0)
	err := l.run(ctx, req, output{skipped: new(skipped), show: func(f Found) error {
		if f.Missed != "" {
			return nil
		} else if n >= end {
			return errEnough
		}
		if n >= first {
			last.add(f.Line, position{offset: n})
		}
		n++
		return nil
	}})
	stopped := errors.Is(err, errEnough)
	if stopped {
		err = nil
	}
	moreBefore := last.added > last.limit
	moreAfter := at.Forward && stopped && last.added > 0
	page := Page{More: moreBefore || moreAfter}
	for _, f := range last.inOrder() {
		page.Records = append(page.Records, Bookmarked{f.line, fmt.Sprint("n", f.at.offset)})
	}
	return page, err
}

// A PageScope caches the related values and the job's location across the pages of a search, since finding them can take a
// read of the whole log. The zero value is ready to use.
type PageScope struct {
	related *filter.Filter

	files    [3]uint32 // the cache key of the fields below: the number of files, and the heads of the first and last
	from, to position
	skipper  skipper
	filter   filter.Filter // includes the test for the job
}

// relate resolves Filter.Related and Filter.JobOf, once.
func (c *PageScope) relate(ctx context.Context, l *Log, req Request) (Request, error) {
	if c.related == nil {
		resolved, _, err := l.Relate(ctx, req)
		if err == nil {
			resolved.Filter, err = l.DeriveJob(ctx, resolved.Filter)
		}
		if err != nil {
			return req, err
		}
		c.related = &resolved.Filter
	}
	req.Filter = *c.related
	return req, nil
}

// locate finds the span and the filter of a request. It recomputes them only after a rotation or deletion.
func (c *PageScope) locate(ctx context.Context, l *Log, req Request, all []part) error {
	last := all[len(all)-1]
	files := [3]uint32{uint32(len(all)), all[0].head(), last.head()}
	if files == c.files {
		return nil
	}
	sources, err := l.withJob(ctx, &req, false)
	if err != nil {
		return err
	}
	size, packed := last.stat()
	r := &reader{source: sources[0], emitter: newEmitter(req, output{skipped: new(skipped)})}
	s, err := r.locate(ctx, all)
	if err != nil {
		return err
	}
	if req.Job != "" && s.to == wholeOf(all).to && !packed {
		s.to.offset = size // records appended later may belong to another job
	}
	c.files, c.from, c.to, c.skipper, c.filter = files, s.from, s.to, s.skipper, r.Filter
	return nil
}
