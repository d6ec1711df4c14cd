package directory

import (
	"bytes"
	"context"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A searcher finds the matches in blocks of lines. It is not safe for concurrent use.
type searcher struct {
	scanner *filter.Scanner
	matcher *filter.Matcher
	logfile.Canonicalizer
}

func (s *searcher) search(block []byte, into source.Batch, skipped *source.SkipCounts) {
	for begin, end := range s.scanner.Candidates(block) {
		line, damaged := s.Canonicalize(layout.TrimLine(block[begin:end]))
		if damaged {
			skipped.Invalid++
			continue
		}
		matches := line != nil && s.matcher.Match(line)
		if matches && !into.Add(line) {
			skipped.Invalid++
		}
	}
}

// searchChunk emits the requested records among the lines that start before end.
func (r *reader) searchChunk(ctx context.Context, l *logfile.LineReader, end int64) error {
	if r.searcher == nil {
		r.searcher, r.results = &searcher{scanner: filter.NewScanner(r.Filter), matcher: r.Matcher}, r.MakeBatch()
	}
	return r.eachBlock(ctx, l, end, func(block []byte) error {
		if r.ContextRecords > 0 || r.Ref.Seq > 0 {
			return r.searchWithContext(block, l.Offset()-int64(len(block)))
		}
		r.searcher.search(block, r.results, r.Skipped)
		return r.results.Flush()
	})
}

// eachBlock calls search with the lines that start before end, many at a time, and marks the position after each call.
func (r *reader) eachBlock(ctx context.Context, l *logfile.LineReader, end int64, search func(block []byte) error) error {
	return l.EachBlock(ctx, end, func(block []byte) error {
		r.bytesRead += int64(len(block))
		l.MoveSkippedTo(r.Skipped)
		r.losses.search(block)
		r.losses.flush()
		if err := search(block); err != nil {
			return err
		}
		return r.markAfter(block, l.Offset())
	})
}

// searchWithContext passes the emitter a block's candidates, and the lines between them that may be their context.
// The block starts at offset. The next match discards a deferred position at its end, so one is marked after its first match.
func (r *reader) searchWithContext(block []byte, offset int64) error {
	marked := false
	at := 0
	for begin, end := range r.searcher.scanner.Candidates(block) {
		if err := r.emitContext(block[at:begin]); err != nil {
			return err
		}
		if err := r.processRawLine(block[begin:end]); err != nil {
			return err
		}
		at = end + 1
		if marked || r.HoldsContext() {
			continue
		}
		marked = true
		if err := r.markAfter(block[:at], offset+int64(at)); err != nil {
			return err
		}
	}
	return r.emitContext(block[at:])
}

// emitContext takes lines without a match, and passes the emitter those that may be context.
func (r *reader) emitContext(text []byte) error {
	for len(text) > 0 {
		if r.ContextLeft == 0 {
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
		if line, _ := r.searcher.Canonicalize(text[begin:end]); line != nil && r.Matcher.InScope(line) {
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
	line, damaged := r.searcher.Canonicalize(layout.TrimLine(text))
	if damaged {
		r.Skipped.Invalid++
	}
	if line == nil {
		return nil
	}
	if r.jobWatch != nil {
		r.jobWatch.observe(line)
	}
	return r.ProcessLine(line)
}

// countMatches counts the request's matches between two offsets of a file. An end of math.MaxInt64 means the end of the
// file.
func (r *reader) countMatches(ctx context.Context, p logfile.File, begin, end int64) (matches int, read int64, err error) {
	if r.matchCounter == nil {
		countRequest := source.Request{
			Selection:   source.Selection{Filter: r.Filter},
			ReadOptions: source.ReadOptions{Throttled: r.Throttled},
			Plan:        source.Plan{SkipValidation: r.SkipValidation},
		}
		r.matchCounter = &reader{Emitter: emit.New(countRequest, source.Sink{Skipped: new(source.SkipCounts)})}
	}
	l, err := p.OpenLines(begin)
	if err != nil {
		return 0, 0, logfile.IgnoreEOFOrDamage(filesystem.IgnoreMissing(err))
	}
	defer l.Close()
	r.matchCounter.Show = func(source.Result) error { matches++; return nil }
	l.AssumeComplete()
	r.matchCounter.end = end
	_, err = r.matchCounter.readTimeSlice(ctx, l)
	return matches, l.Offset() - begin, logfile.IgnoreEOFOrDamage(err)
}
