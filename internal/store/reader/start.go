package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A position is where reading begins.
type position struct {
	part   int   // of the log's parts
	offset int64 // in its text, at the beginning of a line
	skip   int   // how many matches from there on are not asked for
	gaveUp bool  // there may be matches before it
}

// start finds where the records begin that are asked for, without reading much of what stands before them.
func start(ctx context.Context, all []part, q Query) (position, error) {
	var from position
	var err error
	if !q.Since.IsZero() {
		from, err = byTime(ctx, all, appendTime(q.Since))
	}
	// A Light reader would skip a large old file, and say that it has missed something.
	for q.Light && from.part < len(all)-1 {
		if info, err := os.Stat(all[from.part].path); err != nil || !info.ModTime().Before(q.Since) {
			break
		}
		from = position{part: from.part + 1}
	}
	if q.seq > 0 {
		from.offset = all[from.part].lineBehind(from.offset - near)
	}
	if q.LastJob && err == nil {
		from, err = lastStart(ctx, all, from)
	}
	if q.Last != 0 && err == nil {
		from, err = fromEnd(ctx, all, from, q)
	}
	return from, err
}

// byTime finds a position before the first record that is not older than since. Records are in the order in which they were
// committed, so only about in that of their times: a worker that was cut off delivers old ones late. So byTime looks at the
// times in many places, the oldest first, and goes two places back from the first that is late enough.
func byTime(ctx context.Context, all []part, since []byte) (position, error) {
	late := 0 // the first file that begins late enough
	for ; late < len(all); late++ {
		line, err := all[late].firstLine(ctx)
		if err != nil {
			return position{}, err
		}
		if head, ok := jsonline.ScanHead(line); ok && bytes.Compare(head.Time, since) >= 0 {
			break
		}
	}
	at := position{part: max(0, late-2)}
	before := at
	for i := at.part; i < late; i++ {
		at, before = before, position{part: i}
		if all[i].packed() {
			continue
		}
		f, done, err := all[i].handle()
		if err != nil {
			return at, ignoreGone(err)
		}
		defer done()
		size := all[i].size()
		step := max(1<<20, size/1000)
		for offset := step; offset < size; offset += step {
			begin, t, err := timeBehind(f, offset)
			if err != nil || bytes.Compare(t, since) >= 0 {
				return at, err
			}
			at, before = before, position{part: i, offset: begin}
		}
	}
	return at, nil
}

// lineBehind returns where the first line behind an offset begins; 0 for an offset before the file.
func (p part) lineBehind(offset int64) int64 {
	f, done, err := p.handle()
	if err != nil {
		return 0 // whoever reads there meets the error
	}
	defer done()
	begin, _, _ := timeBehind(f, offset) // fails before the file
	return begin
}

// timeBehind returns the time of the first line that begins behind an offset, and where it begins; the file's end if none does.
func timeBehind(f *os.File, offset int64) (begin int64, t []byte, err error) {
	for size := 4 << 10; ; size *= 8 {
		b := make([]byte, size)
		n, err := f.ReadAt(b, offset)
		if err != nil && err != io.EOF {
			return 0, nil, err
		}
		b = b[:n]
		if i := bytes.IndexByte(b, '\n') + 1; i > 0 && len(b)-i > len(jsonline.HeadOpen)+jsonline.TimeLen {
			t, ok := bytes.CutPrefix(b[i:], []byte(jsonline.HeadOpen))
			if !ok {
				return offset + int64(i), nil, nil // no line of ours
			}
			return offset + int64(i), t[:jsonline.TimeLen], nil
		}
		if err == io.EOF {
			return offset + int64(n), nil, nil
		}
	}
}

// started is in the record with which a collector begins its work.
var started = []byte(`","logger":"logbraid","msg":"logbraid collector started"`)

// lastStart finds the last start of the collector; from, if there is none behind it.
func lastStart(ctx context.Context, all []part, from position) (position, error) {
	found := from
	err := backwards(ctx, all, from, func(line []byte, at position) {
		if bytes.Contains(line, started) {
			found = at
		}
	}, func(position) bool { return found != from })
	return found, err
}

// fromEnd finds where the newest q.Last records begin that match; from, if there are fewer behind it.
func fromEnd(ctx context.Context, all []part, from position, q Query) (position, error) {
	found, m, matches, read := from, newMatcher(q), 0, int64(0)
	want := max(0, q.Last)
	err := backwards(ctx, all, from, func(line []byte, _ position) {
		if read += int64(len(line)); m.match(line) {
			matches++
		}
	}, func(begin position) bool {
		found = begin
		found.skip = max(0, matches-want)
		if matches >= want {
			return matches >= want+q.Around || read > near // with the records before the first match
		}
		if begin.offset == 0 && begin.part > from.part && all[begin.part-1].packed() {
			found.gaveUp = q.Light && read+all[begin.part-1].text() > maxBehind/2
		} else {
			found.gaveUp = q.Light && read > maxBehind/2 && begin != from
		}
		return found.gaveUp
	})
	return found, err
}

// backwards reads pieces of the log, the newest first; the first ones are small. see is called for each line, in
// the order of the file, and enough behind each piece, with its beginning. It ends when enough says so, or from is reached.
func backwards(ctx context.Context, all []part, from position, see func(line []byte, at position), enough func(begin position) bool) error {
	size := int64(64 << 10)
	for i := len(all) - 1; i >= from.part; i-- {
		end, first := int64(-1), int64(0) // -1: not known, so that a compressed file is one piece
		if i == from.part {
			first = from.offset
		}
		for end != first {
			begin := first
			if !all[i].packed() {
				var err error
				if begin, end, err = all[i].piece(first, end, size); err != nil {
					return err
				}
				size = min(2*size, maxBehind/8)
			}
			if err := all[i].each(ctx, begin, end, func(line []byte, offset int64) { see(line, position{part: i, offset: offset}) }); err != nil {
				return err
			}
			if enough(position{part: i, offset: begin}) {
				return nil
			}
			end = begin
		}
	}
	return nil
}

// piece returns where a piece of whole lines begins that ends at end, -1 for the end of the file, and has about the size.
func (p part) piece(first, end, size int64) (int64, int64, error) {
	f, done, err := p.handle()
	if err != nil {
		return 0, 0, err
	}
	defer done()
	if end < 0 {
		info, err := f.Stat()
		if err != nil {
			return 0, 0, err
		}
		end = max(first, info.Size())
	}
	for {
		if end-size <= first {
			return first, end, nil
		}
		if begin, _, err := timeBehind(f, end-size); err != nil || begin < end {
			return begin, end, err
		}
		size *= 2 // in the middle of a long line
	}
}

// each calls see for the whole lines between two offsets; end -1 is the end of the file.
func (p part) each(ctx context.Context, begin, end int64, see func(line []byte, offset int64)) error {
	l, err := p.lines(begin)
	if err != nil {
		return ignoreGone(err)
	}
	defer l.close()
	for end < 0 || l.offset < end {
		at := l.offset
		line, err := l.next(ctx)
		if err != nil {
			return ignoreEnd(err)
		}
		see(line, at)
	}
	return nil
}

// ignoreEnd takes away the errors of a file that ends, also in the middle of a compressed block.
func ignoreEnd(err error) error {
	if err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return fmt.Errorf("read the log: %w", err)
}
