// Package verify checks that a log is complete. It is the engine of "collector verify".
//
//	inputs.go     arguments to directories, logs and loose files
//	directory.go  what a directory knows: journal, handlers, whether a collector runs
//	verify.go     the lines of each file: none is torn
//	run.go        of each run every seq is there once and in order, or reported as dropped
//	catalog.go    every file that the journal lists is there, with all its lines
//	measured.go   the same from counts that a reader already has
//	accounts.go   what the journals count as dropped, lost, unseen or unfinished
//	buffers.go    records that wait in buffer files
//	accept.go     what a person has accepted of that
//	conclude.go   all of that as findings for the verdict
//
// The lines are read once, one after another. Memory grows with the runs, and with the places where one
// does not go on with the next seq, up to 40 MiB. With more such places the smallest gaps are still
// counted, but no longer told where.
package verify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Options say how to read. The zero value is right for a complete log.
type Options struct {
	Partial bool // the beginnings of runs may lie in files that are gone: do not miss seqs before the first
	// Filtered: the files hold a part of the records. None is missed; those that are there must be whole,
	// in order, each once.
	Filtered bool
	Full     bool      // parse every line, also those that look like ours at both ends; a good deal slower
	Stdin    io.Reader // what "-" stands for
	// Progress is how many lines have been read, about. Nil: nobody looks.
	Progress *atomic.Uint64
	// Measure, unless nil, returns the files of a log with their sizes and records, or nil. A directory whose files all match
	// its catalog is then not read, and only the report's verdict is valid.
	Measure func(ctx context.Context, log string) []layout.Measured
}

const (
	maxSeq   = 1<<63 - 1 // the highest seq that a header can carry
	maxSpans = 1 << 20   // that are remembered of all runs
)

// Files reads exactly these files and reports on them as one log, by their sequence numbers alone.
// The error is about a file that cannot be
// opened or read, or ctx; what is wrong with the log is in the report.
func Files(ctx context.Context, paths []string, o Options) (*Report, error) {
	v := newVerifier(o)
	for _, path := range paths {
		if err := v.readPath(ctx, path); err != nil {
			return nil, err
		}
	}
	v.conclude(ctx, nil)
	return v.report, nil
}

type verifier struct {
	Options
	report    *Report
	sources   []source // of each of report.Files
	runs      map[string]*run
	lines     *layout.Lines
	rewritten []byte // a line in our layout
	spans     int    // of all runs
	most      int    // beyond which they are shrunk
	excerpt   bool   // the files are some of a log that has more
	shrunk    bool
	excuses   excuses
	text      bool // the last line was one of text
}

func newVerifier(o Options) *verifier {
	report := &Report{Partial: o.Partial, Files: []File{}, Runs: []Run{}}
	return &verifier{Options: o, report: report, runs: map[string]*run{}, lines: layout.NewLines(nil), most: maxSpans}
}

// A source says where a file belongs.
type source struct {
	log       string           // the files of one log must follow each other, and have no record twice
	loose     bool             // it belongs to no directory; all such files together have no record twice
	bases     map[uint32]int64 // journal.Content.Base, by head
	growing   bool             // its last line may be unfinished
	countOnly bool             // it is not JSON: its lines are only counted
}

// readPath reads a loose file.
func (v *verifier) readPath(ctx context.Context, path string) error {
	in := v.Stdin
	if path != "-" {
		h, err := filesystem.Open(path)
		if err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		defer h.Close()
		in = h
	}
	_, err := v.read(ctx, path, in, source{log: filepath.Dir(path), loose: true})
	return err
}

// read looks at the lines of a file, and adds it to the report.
func (v *verifier) read(ctx context.Context, name string, in io.Reader, s source) (File, error) {
	f := File{Name: name}
	text, err := layout.Unpack(in)
	if err == nil {
		defer text.Close()
		v.lines.Reset(text, 0)
		err = v.readLines(ctx, &f, s)
		f.Bytes = v.lines.Offset + v.lines.Rest()
		if v.lines.Rest() > 0 && !s.growing {
			if f.Lines++; err == io.EOF {
				err = errors.New("no newline at the end")
			}
		}
	}
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable || errors.Is(err, errors.ErrUnsupported) || ctx.Err() != nil {
		return f, fmt.Errorf("read %s: %w", name, cmp.Or(ctx.Err(), err))
	}
	if s.countOnly {
		return f, nil
	}
	if err != io.EOF { // what could be unpacked ends here
		v.torn(&f, err.Error())
	}
	v.report.Files, v.sources = append(v.report.Files, f), append(v.sources, s)
	return f, nil
}

// readLines returns why there is no more line.
func (v *verifier) readLines(ctx context.Context, f *File, s source) error {
	var base int64
	for v.text = false; ; {
		if f.Lines%1024 == 0 {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if v.Progress != nil && f.Lines > 0 {
				v.Progress.Add(1024)
			}
		}
		line, err := v.lines.Next()
		if err != nil && err != layout.ErrTooLong {
			return err
		}
		if f.Lines++; f.Lines == 1 {
			f.head = layout.HeadOf(line)
			base = s.bases[f.head]
		}
		if err != nil && !s.countOnly {
			v.torn(f, err.Error())
		} else if (s.countOnly || v.line(f, line)) && v.lines.Offset > base {
			f.counted++
		}
	}
}

// line takes most lines for whole by their two ends: they begin and end as ours do, and no second
// beginning is inside, as where a writer was interrupted and another went on. Others are parsed. It reports whether
// the line is one that a handler writes.
func (v *verifier) line(f *File, line []byte) bool {
	head, begins := jsonline.ScanHead(line)
	tail, ends := jsonline.ScanTail(line)
	if !begins || !ends {
		var ok bool
		if v.rewritten, ok = jsonline.Canonical(v.rewritten[:0], line); ok {
			line = v.rewritten
			head, begins = jsonline.ScanHead(line)
			tail, ends = jsonline.ScanTail(line)
		}
	}
	ends = ends && tail.Seq <= maxSeq
	if !begins {
		if v.text = isText(line, v.text); v.text {
			v.report.Text++
			return true
		}
	}
	if v.Full || !begins || !ends || bytes.Contains(line[1:], []byte(jsonline.HeadOpen)) {
		if err := jsonline.Valid(line); err != nil {
			v.torn(f, strings.TrimPrefix(err.Error(), "check line: "))
			return false
		}
	}
	if !ends {
		v.report.Other++
		return false
	}
	r := v.run(string(tail.App), string(tail.Worker), string(tail.Run))
	v.spans += r.add(len(v.sources), tail.Seq)
	if begins && string(head.Logger) == wire.OwnLogger {
		v.told(r, line, tail.Seq)
	}
	if v.spans > v.most {
		v.spans, v.shrunk = 0, true
		for _, r := range v.runs {
			v.spans += r.shrink()
		}
		v.most = max(maxSpans, 2*v.spans)
	}
	return true
}

// isText reports whether a line is one of a text file: a record, or a line of a stack trace below one.
// Both hold nothing that is not printable.
func isText(line []byte, below bool) bool {
	const labelAt = len("2026-11-21T10:00:00.123456Z ")
	if bytes.ContainsFunc(line, unicode.IsControl) {
		return false
	}
	if below && bytes.HasPrefix(line, []byte("    ")) || bytes.HasPrefix(line, []byte("(not a record) ")) {
		return true
	}
	if len(line) <= labelAt+len("INFO  ") || line[labelAt-1] != ' ' || line[0] != '-' && (line[10] != 'T' || line[labelAt-2] != 'Z') {
		return false
	}
	level, err := record.ParseLevel(string(line[labelAt : labelAt+len("INFO ")]))
	return err == nil && level > 0
}

func (v *verifier) torn(f *File, what string) {
	f.Torn++
	if len(v.report.TornLines) < maxTorn {
		v.report.TornLines = append(v.report.TornLines, Torn{File: f.Name, Line: f.Lines, What: what})
	}
}

// run finds a run by its id.
func (v *verifier) run(app, worker, id string) *run {
	r := v.runs[id]
	if r == nil {
		r = &run{Run: Run{App: app, Worker: worker, Run: id}}
		v.runs[id] = r
	} else if r.App != app || r.Worker != worker {
		r.Worker = "(several)" // the collector's run for foreign records
	}
	return r
}

// told reads what logbraid's own records tell of missing ones: a publisher which of its run were
// dropped, the collector which of any run will never come. The latter may be the last of the run,
// or all of it: then nothing else in the files tells.
func (v *verifier) told(r *run, line []byte, seq uint64) {
	var t struct {
		Msg                string
		Count, First, Last uint64
		App                string `json:"lost_app"`
		Worker             string `json:"lost_worker"`
		Run                string `json:"lost_run"`
	}
	_ = json.Unmarshal(line, &t) // a field of another type stays empty
	t.Last = min(t.Last, maxSeq)
	switch {
	case t.Msg == wire.MsgDropped:
		// What does not say where they were means any place before it.
		r.dropped = append(r.dropped, span{cmp.Or(t.First, 1), cmp.Or(t.Last, seq), t.Count})
	case r.App != layout.OwnApp || r.Worker != layout.OwnWorker: // a wrapped command may print another log
		return
	case t.Msg == wire.MsgLost && t.Run != "" && t.First > 0 && t.First <= t.Last:
		r = v.run(t.App, t.Worker, t.Run)
		r.lost = append(r.lost, span{t.First, t.Last, t.Count})
	default:
		return
	}
	v.spans++
}
