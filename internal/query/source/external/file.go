package external

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// IsLog reports whether the newest non-empty file of a log lacks a logbraid record near its start. If all files are
// empty, the name decides.
func IsLog(path string) bool {
	all, done, _ := logfile.List(path) // reading the files reports the error
	defer done()
	for i := len(all) - 1; i >= 0; i-- {
		text, done, err := all[i].OpenText()
		if err != nil {
			return false
		}
		ours, empty := startsWithNativeRecord(layout.NewLineReader(text))
		done()
		if !empty {
			return !ours
		}
	}
	return len(all) > 0 && !strings.Contains(filepath.Base(path), "json")
}

// startsWithNativeRecord reports whether a logbraid record starts in the first readSize bytes. It checks more than the first
// line, which may be torn.
func startsWithNativeRecord(in *layout.LineReader) (ours, empty bool) {
	for in.Offset < readSize {
		line, err := in.Next()
		if err != nil {
			return false, in.Offset+in.TrailingLen() == 0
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

// readFiles reads a log's rotated files and then its active file. A follower continues across rotations.
func (r *externalReader) readFiles(ctx context.Context, path string) error {
	all, done, err := logfile.List(path)
	if err != nil {
		return err
	}
	for i := 0; err == nil && i < len(all); i++ {
		err = r.readFile(ctx, all[i], 0)
	}
	done()
	for rotations := 1; err == nil && r.Wait != nil; rotations++ {
		if f, openErr := os.Open(path); openErr == nil {
			err = r.readFile(ctx, logfile.File{File: layout.File{Path: path, ActiveHandle: f}}, rotations)
			f.Close()
		} else {
			err = r.pause(source.PollEvery)
		}
	}
	return err
}

func (r *externalReader) readFile(ctx context.Context, p logfile.File, rotations int) error {
	text, done, err := p.OpenText()
	if errors.Is(err, logfile.ErrDamaged) || errors.Is(err, os.ErrNotExist) {
		return r.ShowNote("records are missing here: " + err.Error())
	} else if err != nil {
		return err
	}
	defer done()
	f := &externalFile{File: p, text: text, modTime: time.Now(), buf: make([]byte, readSize)}
	if info, err := os.Stat(p.Path); err == nil {
		f.modTime = info.ModTime()
	}
	f.parser = newExternalParser(filepath.Base(p.Path), fileRunID(p.Path, rotations), func() time.Time { return f.modTime },
		func(line []byte) { r.emitRecord(f.parser, p.Path, line) })
	if _, compressed := p.Stat(); compressed && p.ActiveHandle != nil {
		r.Wait = nil // the user named a compressed file, which cannot grow
	}
	err = r.feed(ctx, f)
	if err == nil && f.zip.isZip {
		err = r.ShowNote(f.zip.note(p.Path))
	}
	if err == nil && p.ActiveHandle != nil && r.Wait != nil {
		err = r.follow(ctx, f)
	}
	if err != nil && !errors.Is(err, logfile.ErrDamaged) {
		return err
	}
	f.parser.End()
	r.reportNULs(f.parser, p.Path)
	switch {
	case r.err != nil:
		return r.err
	case err != nil:
		return r.ShowNote("records are missing here: " + err.Error())
	case f.bytesRead > 0 && !f.zip.isZip && !f.parser.HasTimestamp():
		return r.ShowNote("no time was recognised in " + p.Path + "; its records get the file's modification time")
	}
	return nil
}

// fileRunID returns the run of an external file, after a follower has seen it rotate so many times.
func fileRunID(path string, rotations int) string {
	absolute, _ := filepath.Abs(path)
	return externalRunID(fmt.Sprint(absolute, rotations))
}

// An externalFile is the state of an external file that is being read.
type externalFile struct {
	logfile.File
	text      io.Reader
	parser    *parse.FileParser
	zip       zipCheck
	modTime   time.Time
	bytesRead int64 // bytes of text
	buf       []byte
}

// feed parses the file up to its current end.
func (r *externalReader) feed(ctx context.Context, f *externalFile) error {
	size := f.EstimateTextSize()
	for r.err == nil && ctx.Err() == nil {
		n, err := f.text.Read(f.buf)
		f.parser.Feed(f.zip.filter(f.buf[:n]))
		f.bytesRead += int64(n)
		if r.Progress != nil {
			r.Progress(min(f.bytesRead, size), size)
		}
		var pathErr *os.PathError
		switch {
		case err == io.EOF:
			return r.err
		case errors.As(err, &pathErr):
			return fmt.Errorf("read the log: %w", err)
		case err != nil:
			return fmt.Errorf("%s %w (%v)", f.Path, logfile.ErrDamaged, err)
		}
	}
	return cmp.Or(r.err, ctx.Err())
}

// follow polls the file until it is truncated or another file takes its name.
func (r *externalReader) follow(ctx context.Context, f *externalFile) error {
	for before, replaced := f.bytesRead, false; !replaced; {
		f.parser.StopBuffering()
		if f.bytesRead == before { // flush only when idle, since a stack trace may be half written
			f.parser.Flush()
		}
		if err := r.pause(source.PollEvery); err != nil {
			return err
		}
		_, statErr := os.Stat(f.Path)
		// Check before reading, so that the read below includes the last writes.
		replaced = statErr == nil && !layout.SameFile(f.Path, f.ActiveHandle) || f.Size() < f.bytesRead
		before = f.bytesRead
		f.modTime = time.Now()
		if err := r.feed(ctx, f); err != nil {
			return err
		}
	}
	return nil
}
