package logdir

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// rebuild makes the table of runs from the log files when the journal cannot be trusted: the files win. Every line of a JSON file says its
// run and seq, so the highest one found is how far the run is. Files in subdirectories, rotated and compressed ones are read too.
//
// What the journal says of the runs still counts where it knows more than the files, from which retention may have
// taken a run's last lines. The files themselves are taken as they are when something is written to them.
func (d *Dir) rebuild(ctx context.Context) error {
	damaged := d.h.Damage != errNoJournal
	if damaged {
		d.opts.Report(Event{Kind: JournalDamaged, Path: d.join(journalName), Err: d.h.Damage, Detail: "all log files are read instead"})
	}
	last := map[string]uint64{}
	r := &reader{dir: d, last: last, lines: bufio.NewReaderSize(nil, maxLine)}
	files, err := r.readAll(ctx, ".")
	if err != nil {
		return fmt.Errorf("read the log files again: %w", err)
	}
	s := d.h.Base
	for id, seq := range last {
		run, known := s.Runs[id]
		if !known || run.Last < seq {
			run.Last, run.Ended = seq, false
		}
		run.Seen = d.opts.Clock().Unix()
		s.Runs[id] = run
	}
	d.h.Later, s.Files = nil, map[string]journal.File{}
	if d.fresh = !damaged && files == 0; d.fresh {
		return nil
	}
	s.Rebuilt = true
	s.DoubtRuns()
	e := Event{Kind: Rebuilt, Path: d.path, Detail: fmt.Sprintf("%d runs found in %d files", len(last), files)}
	if damaged {
		kept, err := d.putAside(journalName)
		if err != nil {
			return err
		}
		e.Kept = d.join(kept)
	}
	d.opts.Report(e)
	return nil
}

// maxLine is more than any of our lines has.
const maxLine = 512 << 10

// reader reads log files for the highest seq of each run.
type reader struct {
	dir   *Dir
	last  map[string]uint64
	lines *bufio.Reader
}

// readAll reads the files of a directory and those below it, and returns in how many of them there were records.
func (r *reader) readAll(ctx context.Context, dir string) (files int, err error) {
	d := r.dir
	names, err := d.root.List(dir)
	if err != nil {
		return 0, err
	}
	for _, name := range names {
		name = path.Join(dir, name)
		if name == stateDir || strings.HasSuffix(name, ".tmp") {
			continue
		}
		info, err := d.root.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return files, err
		}
		switch {
		case info.Mode.IsDir():
			below, err := r.readAll(ctx, name)
			files += below
			if err != nil {
				return files, err
			}
		case info.Mode.IsRegular():
			found, err := r.readRuns(ctx, name, info.Size)
			if ctx.Err() != nil {
				return files, ctx.Err()
			}
			if err != nil {
				d.opts.Report(Event{Kind: Rebuilt, Path: d.join(name), Detail: "could not be read to its end", Err: err})
			}
			if found {
				files++
			}
		}
	}
	return files, nil
}

// readRuns adds what one file has. A file that does not begin with one of our lines is left.
func (r *reader) readRuns(ctx context.Context, name string, size int64) (found bool, err error) {
	h, err := r.dir.root.Open(name, os.O_RDONLY)
	if err != nil {
		return false, err
	}
	defer h.Close()
	in, err := layout.Unpack(io.NewSectionReader(h, 0, size))
	if err != nil {
		return false, err
	}
	defer in.Close()
	r.lines.Reset(in)
	for n, long := 0, false; ; n++ {
		line, err := r.lines.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			long = true // none of ours is so long
			continue
		}
		if err != nil || n%1000 == 0 && ctx.Err() != nil {
			if err == io.EOF {
				err = nil
			}
			return found, err
		}
		if t, ok := jsonline.ScanTail(bytes.TrimSuffix(line, newline)); ok && !long {
			found = true
			if t.Seq > r.last[string(t.Run)] {
				r.last[string(t.Run)] = t.Seq
			}
		} else if !found {
			return false, nil
		}
		long = false
	}
}

// hasRecordAt reports whether one of our lines begins at an offset.
func (d *Dir) hasRecordAt(name string, offset int64) (bool, error) {
	h, err := d.root.Open(name, os.O_RDONLY)
	if err != nil {
		return false, err
	}
	defer h.Close()
	line, err := bufio.NewReaderSize(io.NewSectionReader(h, offset, maxLine), maxLine).ReadSlice('\n')
	if err == io.EOF || err == bufio.ErrBufferFull {
		return false, nil
	}
	_, ok := jsonline.ScanTail(bytes.TrimSuffix(line, newline))
	return ok, err
}
