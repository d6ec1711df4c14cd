package reader

import (
	"bytes"
	"context"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Batch collects the matches in one range of the log. Several batches are filled concurrently, each by one goroutine.
type Batch interface {
	// Add takes a record of which only the start and end were validated, and reports whether it is valid. It must not retain
	// line.
	Add(line []byte) (valid bool)
	// Flush delivers the added records and empties the batch. The goroutine that reads the log calls it, in log order.
	Flush() error
}

// A lineBatch is the Batch of a request that shows its records.
type lineBatch struct {
	validate bool
	checker  jsonline.Picker
	text     []byte
	show     func(line []byte) error
}

func (b *lineBatch) Add(line []byte) bool {
	if b.validate && !b.checker.Pick(line) {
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

func (e *emitter) makeBatch() Batch {
	if e.newBatch != nil {
		return e.newBatch()
	}
	return &lineBatch{validate: !e.skipValidation && !e.Throttled, show: e.emitMatch}
}

// A searcher finds the matches in blocks of lines. It is not safe for concurrent use.
type searcher struct {
	scanner *filter.Scanner
	matcher *filter.Matcher
	canonicalizer
}

func (s *searcher) search(block []byte, into Batch, skipped *skipCounts) {
	for begin, end := range s.scanner.Candidates(block) {
		line, damaged := s.canonicalize(layout.TrimLine(block[begin:end]))
		if damaged {
			skipped.invalid++
			continue
		}
		matches := line != nil && s.matcher.Match(line)
		if matches && !into.Add(line) {
			skipped.invalid++
		}
	}
}

// searchChunk emits the requested records among the lines that start before end.
func (r *reader) searchChunk(ctx context.Context, l *lineReader, end int64) error {
	if r.searcher == nil {
		r.searcher, r.results = &searcher{scanner: filter.NewScanner(r.Filter), matcher: r.matcher}, r.makeBatch()
	}
	return l.eachBlock(ctx, end, func(block []byte) error {
		r.bytesRead += int64(len(block))
		if r.ContextRecords > 0 || r.ref.Seq > 0 {
			return r.searchWithContext(block)
		}
		r.searcher.search(block, r.results, r.skipped)
		return r.results.Flush()
	})
}

// searchWithContext passes the emitter a block's candidates, and the lines between them that may be their context.
func (r *reader) searchWithContext(block []byte) error {
	at := 0
	for begin, end := range r.searcher.scanner.Candidates(block) {
		if err := r.emitContext(block[at:begin]); err != nil {
			return err
		}
		if err := r.processRawLine(block[begin:end]); err != nil {
			return err
		}
		at = end + 1
	}
	return r.emitContext(block[at:])
}

// emitContext takes lines without a match, and passes the emitter those that may be context.
func (r *reader) emitContext(text []byte) error {
	for len(text) > 0 {
		if r.contextLeft == 0 {
			return r.processRawLines(r.lastInScope(text, r.ContextRecords+1)) // the extra one makes the emitter mark a gap
		}
		line, rest, _ := bytes.Cut(text, []byte("\n"))
		if err := r.processRawLine(line); err != nil {
			return err
		}
		text = rest
	}
	return nil
}

// lastInScope returns the shortest suffix of text with n records that can be context, or all of text if it has fewer.
func (r *reader) lastInScope(text []byte, n int) []byte {
	begin := len(text)
	for n > 0 && begin > 0 {
		end := begin - 1
		begin = bytes.LastIndexByte(text[:end], '\n') + 1
		if line, _ := r.searcher.canonicalize(text[begin:end]); line != nil && r.matcher.InScope(line) {
			n--
		}
	}
	return text[begin:]
}

func (r *reader) processRawLines(text []byte) error {
	for line := range bytes.Lines(text) {
		if err := r.processRawLine(line[:len(line)-1]); err != nil {
			return err
		}
	}
	return nil
}

// processRawLine passes the emitter the record in a line as read from the file, without its newline. It counts a damaged line.
func (r *reader) processRawLine(text []byte) error {
	line, damaged := r.searcher.canonicalize(layout.TrimLine(text))
	if damaged {
		r.skipped.invalid++
	}
	if line == nil {
		return nil
	}
	if r.jobWatch != nil {
		r.jobWatch.observe(line)
	}
	return r.processLine(line)
}

// countMatches counts the request's matches between two offsets of a file. An end of math.MaxInt64 means the end of the
// file.
func (r *reader) countMatches(ctx context.Context, p logFile, begin, end int64) (matches int, read int64, err error) {
	if r.matchCounter == nil {
		countRequest := Request{Filter: r.Filter, Throttled: r.Throttled, skipValidation: r.skipValidation}
		r.matchCounter = &reader{emitter: newEmitter(countRequest, resultSink{skipped: new(skipCounts)})}
	}
	l, err := p.openLines(begin)
	if err != nil {
		return 0, 0, ignoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.close()
	r.matchCounter.show = func(Result) error { matches++; return nil }
	l.assumeComplete, r.matchCounter.end = true, end
	_, err = r.matchCounter.readTimeSlice(ctx, l)
	return matches, l.in.Offset - begin, ignoreEOFOrDamage(err)
}
