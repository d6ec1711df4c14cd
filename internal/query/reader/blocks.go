package reader

import (
	"bytes"
	"context"
	"math"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Batch gathers the matches in one stretch of the log. Several are filled at the same time, each by one goroutine.
type Batch interface {
	// Add takes a record of which only the ends are checked, and reports whether it is valid. It must not keep line.
	Add(line []byte) (valid bool)
	// Flush passes on what was added, and empties the batch. The goroutine that reads the log calls it, in the order of the log.
	Flush() error
}

// A lineBatch is the Batch of a request that shows its records.
type lineBatch struct {
	check   bool
	checker jsonline.Picker
	text    []byte
	show    func(line []byte) error
}

func (b *lineBatch) Add(line []byte) bool {
	if b.check && !b.checker.Pick(line) {
		return false
	}
	b.text = append(append(b.text, line...), '\n')
	return true
}

func (b *lineBatch) Flush() error {
	text := b.text
	b.text = b.text[:0]
	for line := range bytes.Lines(text) {
		if err := b.show(line[:len(line)-1]); err != nil {
			return err
		}
	}
	return nil
}

func (s *shower) batch() Batch {
	if s.newBatch != nil {
		return s.newBatch()
	}
	return &lineBatch{check: !s.unchecked && !s.Light, show: s.matched}
}

// A searcher finds the matches in blocks of lines, for one goroutine.
type searcher struct {
	scan    *filter.Scan
	matcher *filter.Matcher
	canonicalizer
}

func (s *searcher) search(block []byte, into Batch, skipped *skipped) {
	for begin, end := range s.scan.Candidates(block) {
		line, damaged := s.record(layout.Trim(block[begin:end]))
		if damaged || line != nil && s.matcher.Match(line) && !into.Add(line) {
			skipped.invalid++
		}
	}
}

// searchPiece shows what is asked for among the lines that begin before an offset.
func (r *reader) searchPiece(ctx context.Context, l *lines, end int64) error {
	if r.searcher == nil {
		r.searcher, r.found = &searcher{scan: filter.NewScan(r.Filter), matcher: r.matcher}, r.batch()
	}
	return l.blocks(ctx, end, func(block []byte) error {
		r.read += int64(len(block))
		if r.Around > 0 || r.ref.Seq > 0 {
			return r.searchWithContext(block)
		}
		r.searcher.search(block, r.found, r.skipped)
		return r.found.Flush()
	})
}

// searchWithContext gives the shower the candidates of a block, and those lines between them that can be their context.
func (r *reader) searchWithContext(block []byte) error {
	at := 0
	for begin, end := range r.searcher.scan.Candidates(block) {
		if err := r.between(block[at:begin]); err != nil {
			return err
		}
		if err := r.stored(block[begin:end]); err != nil {
			return err
		}
		at = end + 1
	}
	return r.between(block[at:])
}

// between takes lines of which none matches.
func (r *reader) between(text []byte) error {
	for len(text) > 0 {
		if r.after == 0 {
			return r.storedLines(r.lastInScope(text, r.Around+1)) // one more tells the shower that lines were left out
		}
		line, rest, _ := bytes.Cut(text, []byte("\n"))
		if err := r.stored(line); err != nil {
			return err
		}
		text = rest
	}
	return nil
}

// lastInScope returns as much of the end of some lines as has n records that can be context.
func (r *reader) lastInScope(text []byte, n int) []byte {
	begin := len(text)
	for n > 0 && begin > 0 {
		end := begin - 1
		begin = bytes.LastIndexByte(text[:end], '\n') + 1
		if line, _ := r.searcher.record(text[begin:end]); line != nil && r.matcher.InScope(line) {
			n--
		}
	}
	return text[begin:]
}

func (r *reader) storedLines(text []byte) error {
	for line := range bytes.Lines(text) {
		if err := r.stored(line[:len(line)-1]); err != nil {
			return err
		}
	}
	return nil
}

// stored gives the shower a line as it stands in the file, without its newline.
func (r *reader) stored(text []byte) error {
	line, damaged := r.searcher.record(layout.Trim(text))
	if damaged {
		r.skipped.invalid++
	}
	if line == nil {
		return nil
	}
	if r.watch != nil {
		r.watch.see(line)
	}
	return r.line(line)
}

// countMatches counts what the request would show between two offsets of a file. An end of -1 is that of the file.
func (r *reader) countMatches(ctx context.Context, p part, begin, end int64) (matches int, read int64, err error) {
	if r.probe == nil {
		r.probe = &reader{shower: newShower(Request{Filter: r.Filter, Light: r.Light, unchecked: r.unchecked}, output{skipped: new(skipped)})}
	}
	l, err := p.lines(begin)
	if err != nil {
		return 0, 0, ignoreEnd(ignoreGone(err))
	}
	defer l.close()
	r.probe.match = func([]byte) error { matches++; return nil }
	l.final, r.probe.end = true, end&math.MaxInt64
	_, err = r.probe.some(ctx, l)
	return matches, l.in.Offset - begin, ignoreEnd(err)
}
