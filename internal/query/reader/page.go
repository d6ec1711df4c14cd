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

// pageScanLimit is how many bytes of text are searched before a partly filled page is returned. Rare matches thus arrive a few
// at a time, instead of all at the end of the search.
const pageScanLimit = 32 << 20

var (
	errBadBookmark  = errors.New("not a bookmark of this log")
	errBookmarkGone = errors.New("this part of the log has been deleted; search again")
)

// A PageRequest selects consecutive matches. The zero value asks for the newest one.
type PageRequest struct {
	From    string // the bookmark of a record, which the page excludes; "" for the end of the log, or its start with Forward
	Forward bool
	Limit   int
	Cache   *PagingCache // optional; shared by the pages of one search, which must not be requested concurrently
}

// A Page is consecutive matches, oldest first.
type Page struct {
	Records []PageRecord
	More    bool // the log continues in the page's direction, perhaps without a match; never set without Records
}

// A PageRecord is a record with its position. The bookmark survives rotation and compression.
type PageRecord struct {
	Line     []byte
	Bookmark string
}

// Page returns up to Limit matches next to a bookmark, and reads only that part of the log. A compressed file is read from
// its start. So are a log with several sources, a remote and an external log, which have no positions to seek to.
//
// Page uses only the selection and Progress of req. It skips damage silently; Read reports it.
func (l *Log) Page(ctx context.Context, req Request, at PageRequest) (Page, error) {
	at.Limit = max(1, at.Limit)
	scope := cmp.Or(at.Cache, new(PagingCache))
	req, err := scope.resolveFilter(ctx, l, req)
	if err != nil {
		return Page{}, err
	}
	if len(l.sources) != 1 || l.sources[0].external || l.sources[0].isRemote() {
		return l.pageByMatchOrdinal(ctx, req, at)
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
	r := &reader{emitter: newEmitter(req, resultSink{skipped: new(skipCounts)})}
	s := span{all, scope.from, scope.to, scope.skipper}
	r.searcher = &searcher{scanner: filter.NewScanner(r.Filter)}
	p := &pager{reader: r, span: s, limit: at.Limit, origin: position{file: -1}}
	if at.From != "" {
		p.origin, err = findBookmark(all, at.From)
		if err != nil {
			return Page{}, err
		}
	}
	for i := s.from.file; i <= s.to.file; i++ {
		p.totalBytes += all[i].size()
	}
	if at.Forward {
		return p.forward(ctx)
	}
	return p.backward(ctx)
}

// A bookmark consists of a file's index in the list, its head, and the offset of a line in its text.
const bookmarkFormat = "%d-%x-%d"

func findBookmark(all []logFile, bookmark string) (at position, err error) {
	var head uint32
	_, err = fmt.Sscanf(bookmark, bookmarkFormat, &at.file, &head, &at.offset)
	if err != nil || at.offset < 0 {
		return at, errBadBookmark
	}
	for at.file = min(at.file, len(all)-1); at.file >= 0; at.file-- { // retention lowers a file's index
		if all[at.file].readHeadHash() != head {
			continue
		}
		if size, compressed := all[at.file].stat(); compressed || at.offset < size {
			return at, nil
		}
	}
	return at, errBookmarkGone
}

// A pager reads one page of a source.
type pager struct {
	*reader
	span   span
	origin position // of the bookmark; its file is -1 if there is none
	limit  int
}

// A pageMatch is a match and its position.
type pageMatch struct {
	line []byte
	at   position
}

func (p *pager) isFull(found int) bool {
	return found >= p.limit || found > 0 && p.bytesRead > pageScanLimit
}

func (p *pager) forward(ctx context.Context) (Page, error) {
	var found []pageMatch
	p.span.advance(p.origin)
	for i := p.span.from.file; i <= p.span.to.file; i++ {
		for _, w := range p.span.rangesToRead(i) {
			err := p.search(ctx, i, w.from, w.to, func(line []byte, at position) error {
				if p.isFull(len(found)) {
					return errStop
				}
				if line != nil && at != p.origin {
					found = append(found, pageMatch{slices.Clone(line), at})
				}
				return nil
			})
			if errors.Is(err, errStop) {
				return p.page(found, true), nil
			} else if err != nil {
				return Page{}, err
			}
		}
	}
	return p.page(found, false), nil
}

func (p *pager) backward(ctx context.Context) (Page, error) {
	if p.origin.file >= 0 && p.origin.before(p.span.to) {
		p.span.to = p.origin
	}
	if !p.span.from.before(p.span.to) {
		return Page{}, nil
	}
	var found []pageMatch
	more := false
	err := p.span.eachChunkBackward(func(i int, begin, end int64) error {
		last := lastMatches{limit: p.limit - len(found)}
		err := p.search(ctx, i, begin, end, func(line []byte, at position) error {
			if line != nil {
				last.add(line, at)
			}
			return nil
		})
		found = append(last.inOrder(), found...)
		more = last.added > last.limit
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
	l, err := p.span.files[file].openLines(begin)
	if err != nil {
		return ignoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.close()
	l.assumeComplete = true
	stored := int64(0)
	if !l.compressed {
		stored = begin
	}
	err = l.eachBlock(ctx, end, func(block []byte) error {
		if p.Progress != nil {
			now := l.in.Offset
			if l.compressed {
				now, _ = l.rawFile.Seek(0, io.SeekCurrent)
			}
			p.doneBytes = p.doneBytes + now - stored
			stored = now
			p.Progress(min(p.doneBytes, p.totalBytes), p.totalBytes)
		}
		offset := l.in.Offset - int64(len(block))
		for from, to := range p.searcher.scanner.Candidates(block) {
			line, _ := p.searcher.canonicalize(layout.TrimLine(block[from:to]))
			if line == nil || !p.matcher.Match(line) || !p.validate(line) {
				continue
			}
			if err := visit(line, position{file, offset + int64(from)}); err != nil {
				return err
			}
		}
		p.bytesRead += int64(len(block))
		return visit(nil, position{})
	})
	if err == errEndOfText {
		return nil
	}
	return ignoreEOFOrDamage(err)
}

func (p *pager) page(found []pageMatch, more bool) Page {
	page := Page{More: more}
	heads := map[int]uint32{}
	for _, f := range found {
		if p.Filter.OutputsJob() {
			f.line = p.Filter.JobOf.AppendWithJob(nil, f.line)
		}
		if _, known := heads[f.at.file]; !known {
			heads[f.at.file] = p.span.files[f.at.file].readHeadHash()
		}
		page.Records = append(page.Records, PageRecord{f.line, fmt.Sprintf(bookmarkFormat, f.at.file, heads[f.at.file], f.at.offset)})
	}
	return page
}

// lastMatches is a ring buffer of the last limit matches. It reuses the memory of evicted ones.
type lastMatches struct {
	limit, added int
	ring         []pageMatch
}

func (m *lastMatches) add(line []byte, at position) {
	if len(m.ring) < m.limit {
		m.ring = append(m.ring, pageMatch{})
	}
	slot := &m.ring[m.added%m.limit]
	slot.line = append(slot.line[:0], line...)
	slot.at = at
	m.added++
}

func (m *lastMatches) inOrder() []pageMatch {
	oldest := m.added % m.limit
	return slices.Concat(m.ring[oldest:], m.ring[:oldest])
}

// pageByMatchOrdinal is Page for a log that cannot seek. A bookmark is then the ordinal number of a match.
func (l *Log) pageByMatchOrdinal(ctx context.Context, req Request, at PageRequest) (Page, error) {
	first, end := int64(0), int64(math.MaxInt64) // the page is the last Limit matches in [first, end)
	if at.From != "" {
		_, err := fmt.Sscanf(at.From, "n%d", &end)
		if err != nil || end < 0 {
			return Page{}, errBadBookmark
		}
		if at.Forward {
			first = end + 1
		}
	}
	if at.Forward {
		end = first + int64(at.Limit)
	}
	last := lastMatches{limit: at.Limit}
	n := int64(0)
	err := l.walk(ctx, req, resultSink{skipped: new(skipCounts), show: func(f Result) error {
		if f.Notice != "" {
			return nil
		} else if n >= end {
			return errStop
		}
		if n >= first {
			last.add(f.Line, position{offset: n})
		}
		n++
		return nil
	}})
	stopped := errors.Is(err, errStop)
	if stopped {
		err = nil
	}
	moreBefore := last.added > last.limit
	moreAfter := at.Forward && stopped && last.added > 0
	page := Page{More: moreBefore || moreAfter}
	for _, f := range last.inOrder() {
		page.Records = append(page.Records, PageRecord{f.line, fmt.Sprint("n", f.at.offset)})
	}
	return page, err
}

// A PagingCache caches the related values and the job's location across the pages of a search, since finding them can take a
// read of the whole log. The zero value is ready to use.
type PagingCache struct {
	resolvedFilter *filter.Filter

	filesKey [3]uint32 // the cache key of the fields below: the number of files, and the heads of the first and last
	from, to position
	skipper  skipper
	filter   filter.Filter // includes the test for the job
}

// resolveFilter resolves Filter.Related and Filter.JobOf, once.
func (c *PagingCache) resolveFilter(ctx context.Context, l *Log, req Request) (Request, error) {
	if c.resolvedFilter == nil {
		if len(req.Filter.RelatedFields) > 0 {
			related, _, err := l.collectRelatedValues(ctx, req)
			if err != nil {
				return req, err
			}
			req.Filter = related.Filter()
		}
		resolved, err := l.AttachJobResolver(ctx, req.Filter)
		if err != nil {
			return req, err
		}
		c.resolvedFilter = &resolved
	}
	req.Filter = *c.resolvedFilter
	return req, nil
}

// locate finds the span and the filter of a request. It recomputes them only after a rotation or deletion.
func (c *PagingCache) locate(ctx context.Context, l *Log, req Request, all []logFile) error {
	last := all[len(all)-1]
	files := [3]uint32{uint32(len(all)), all[0].readHeadHash(), last.readHeadHash()}
	if files == c.filesKey {
		return nil
	}
	sources, err := l.sourcesWithJob(ctx, &req, false)
	if err != nil {
		return err
	}
	size, compressed := last.stat()
	r := &reader{source: sources[0], emitter: newEmitter(req, resultSink{skipped: new(skipCounts)})}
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
	c.filter = r.Filter
	return nil
}
