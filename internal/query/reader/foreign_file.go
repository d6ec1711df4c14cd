package reader

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// isForeign reports whether the newest non-empty file of a log lacks a logbraid record near its start. If all files are
// empty, the name decides.
func isForeign(path string) bool {
	all, done, _ := openParts(path) // reading the files reports the error
	defer done()
	for i := len(all) - 1; i >= 0; i-- {
		text, done, err := all[i].unpacked()
		if err != nil {
			return false
		}
		ours, empty := startsWithOwnRecord(layout.NewLineReader(text))
		done()
		if !empty {
			return !ours
		}
	}
	return len(all) > 0 && !strings.Contains(filepath.Base(path), "json")
}

// startsWithOwnRecord reports whether a logbraid record starts in the first chunkSize bytes. It checks more than the first
// line, which may be torn.
func startsWithOwnRecord(in *layout.LineReader) (ours, empty bool) {
	for in.Offset < chunkSize {
		line, err := in.Next()
		if err != nil {
			return false, in.Offset+in.TrailingBytes() == 0
		}
		hasLevel := jsonline.Lookup(bytes.TrimPrefix(line, []byte("\ufeff")), "level") != nil
		line, ok := jsonline.AppendCanonical(nil, line)
		if !ok || !hasLevel {
			continue
		}
		if jsonline.Lookup(line, "run") != nil && jsonline.Lookup(line, "seq") != nil {
			return true, false
		}
	}
	return false, false
}

// unpacked returns the text of a file. If the file is not compressed and grows, reading can continue after io.EOF.
func (p part) unpacked() (text io.Reader, done func(), err error) {
	f, release, err := p.Open()
	if err != nil {
		return nil, nil, err
	}
	stored := io.NewSectionReader(f, 0, math.MaxInt64)
	if !layout.IsCompressed(f) {
		return stored, release, nil
	}
	unpacked, err := layout.Decompress(stored)
	if err != nil {
		release()
		return nil, nil, fmt.Errorf("%s %w (%v)", p.Path, errDamaged, err)
	}
	return unpacked, func() { unpacked.Close(); release() }, nil
}

// readFiles reads a log's rotated files and then its active file. A follower continues across rotations.
func (r *foreignReader) readFiles(ctx context.Context, path string) error {
	all, done, err := openParts(path)
	if err != nil {
		return err
	}
	for i := 0; err == nil && i < len(all); i++ {
		err = r.readFile(ctx, all[i], 0)
	}
	done()
	for rotations := 1; err == nil && r.wait != nil; rotations++ {
		if f, gone := os.Open(path); gone == nil {
			err = r.readFile(ctx, part{layout.File{Path: path, Active: f}}, rotations)
			f.Close()
		} else {
			err = r.pause(pollEvery)
		}
	}
	return err
}

func (r *foreignReader) readFile(ctx context.Context, p part, rotations int) error {
	text, done, err := p.unpacked()
	if errors.Is(err, errDamaged) || errors.Is(err, os.ErrNotExist) {
		return r.missed("records are missing here: " + err.Error())
	} else if err != nil {
		return err
	}
	defer done()
	f := &foreignFile{part: p, text: text, changed: time.Now(), buf: make([]byte, chunkSize)}
	if info, err := os.Stat(p.Path); err == nil {
		f.changed = info.ModTime()
	}
	absolute, _ := filepath.Abs(p.Path)
	f.parser = newParser(filepath.Base(p.Path), fmt.Sprint(absolute, rotations), func() time.Time { return f.changed },
		func(line []byte) { r.take(f.parser, p.Path, line) })
	if _, packed := p.stat(); packed && p.Active != nil {
		r.wait = nil // the user named a compressed file, which cannot grow
	}
	err = r.feed(ctx, f)
	if err == nil && p.Active != nil && r.wait != nil {
		err = r.follow(ctx, f)
	}
	if err != nil && !errors.Is(err, errDamaged) {
		return err
	}
	f.parser.End()
	r.noteNULs(f.parser, p.Path)
	switch {
	case r.err != nil:
		return r.err
	case err != nil:
		return r.missed("records are missing here: " + err.Error())
	case f.read > 0 && !f.parser.Dated():
		return r.missed("no time was recognised in " + p.Path + "; its records get the file's modification time")
	}
	return nil
}

// A foreignFile is the state of a foreign file that is being read.
type foreignFile struct {
	part
	text    io.Reader
	parser  *parse.File
	changed time.Time
	read    int64 // bytes of text
	buf     []byte
}

// feed parses the file up to its current end.
func (r *foreignReader) feed(ctx context.Context, f *foreignFile) error {
	size := f.part.textSize()
	for r.err == nil && ctx.Err() == nil {
		n, err := f.text.Read(f.buf)
		f.parser.Feed(f.buf[:n])
		f.read += int64(n)
		if r.Progress != nil {
			r.Progress(min(f.read, size), size)
		}
		var system *os.PathError
		switch {
		case err == io.EOF:
			return r.err
		case errors.As(err, &system):
			return fmt.Errorf("read the log: %w", err)
		case err != nil:
			return fmt.Errorf("%s %w (%v)", f.Path, errDamaged, err)
		}
	}
	return cmp.Or(r.err, ctx.Err())
}

// follow polls the file until it is truncated or another file takes its name.
func (r *foreignReader) follow(ctx context.Context, f *foreignFile) error {
	for before, replaced := f.read, false; !replaced; {
		f.parser.Release()
		if f.read == before { // flush only when idle, since a stack trace may be half written
			f.parser.Flush()
		}
		if err := r.pause(pollEvery); err != nil {
			return err
		}
		_, gone := os.Stat(f.Path)
		replaced = gone == nil && !layout.SameFile(f.Path, f.Active) || f.size() < f.read // check before reading, so that the read below includes the last writes
		before, f.changed = f.read, time.Now()
		if err := r.feed(ctx, f); err != nil {
			return err
		}
	}
	return nil
}
