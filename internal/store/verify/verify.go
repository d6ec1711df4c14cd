// Package verify proves, from nothing but a log's JSON files, that the log is whole: of each run
// every seq from 1 on is there once and in order, or told as dropped, and no line is torn. It is
// the engine of "collector verify".
//
// The files are what one handler has written, rotated or compressed, given in any order. Records
// that a handler's filter keeps out are missing in its files: see [Options.Filtered]. Lines of text
// name no run and no seq; of them only the form is checked.
//
// The lines are read once, one after another. Memory grows with the runs, and with the places where one
// does not go on with the next seq, up to 40 MiB. With more such places the smallest gaps are still
// counted, but no longer told where.
package verify

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/logdir"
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
}

const (
	bufferSize = 256 << 10
	maxLine    = 16 << 20  // a longer line is torn
	maxSeq     = 1<<63 - 1 // the highest seq that a header can carry
	maxSpans   = 1 << 20   // that are remembered of all runs
)

// Files reads the files and reports on them as one log. The error is about a file that cannot be
// opened or read, or ctx; what is wrong with the log is in the report.
func Files(ctx context.Context, paths []string, o Options) (*Report, error) {
	v := &verifier{
		Options: o,
		report:  &Report{Partial: o.Partial, Files: make([]File, len(paths))},
		runs:    map[string]*run{},
		lines:   bufio.NewReaderSize(nil, bufferSize),
		most:    maxSpans,
	}
	for i, path := range paths {
		v.report.Files[i].Name = path
		if err := v.read(ctx, i); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
	}
	v.report.finish(v.runs, o)
	return v.report, nil
}

type verifier struct {
	Options
	report *Report
	runs   map[string]*run
	lines  *bufio.Reader
	long   []byte // a line for which there is no room in lines
	spans  int    // of all runs
	most   int    // beyond which they are shrunk
	text   bool   // the last line was one of text
}

// read looks at the lines of a file.
func (v *verifier) read(ctx context.Context, file int) error {
	f := &v.report.Files[file]
	in := v.Stdin
	if f.Name != "-" {
		h, err := os.Open(f.Name)
		if err != nil {
			return err
		}
		defer h.Close()
		in = h
	}
	text, err := logdir.Unpack(in)
	if err != nil {
		return err
	}
	defer text.Close()
	v.lines.Reset(text)
	v.text = false
	for {
		if f.Lines%1024 == 0 {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if v.Progress != nil {
				v.Progress.Add(1024)
			}
		}
		line, err := v.next()
		f.Bytes += int64(len(line))
		if len(line) > 0 {
			f.Lines++
		}
		var path *fs.PathError
		switch {
		case errors.As(err, &path):
			return err
		case err == io.EOF && len(line) == 0:
			return nil
		case err == io.EOF:
			v.torn(f, "no newline at the end")
			return nil
		case err == errTooLong:
			v.torn(f, err.Error())
		case err != nil: // what could be unpacked ends here
			v.torn(f, err.Error())
			return nil
		default:
			v.line(file, line[:len(line)-1])
		}
	}
}

var errTooLong = errors.New("longer than 16 MiB")

// next returns the next line with its newline, or what is there of it and why there is no more.
func (v *verifier) next() ([]byte, error) {
	line, err := v.lines.ReadSlice('\n')
	if err != bufio.ErrBufferFull {
		return line, err
	}
	v.long = v.long[:0]
	for tooLong := false; ; {
		if tooLong = tooLong || len(v.long)+len(line) > maxLine; !tooLong {
			v.long = append(v.long, line...)
		}
		if err != bufio.ErrBufferFull {
			if tooLong && err == nil {
				err = errTooLong
			}
			return v.long, err
		}
		line, err = v.lines.ReadSlice('\n')
	}
}

// line takes most lines for whole by their two ends: they begin and end as ours do, and no second
// beginning is inside, as where a writer was interrupted and another went on. Others are parsed.
func (v *verifier) line(file int, line []byte) {
	head, begins := jsonline.ScanHead(line)
	tail, ends := jsonline.ScanTail(line)
	ends = ends && tail.Seq <= maxSeq
	if !begins {
		if v.text = isText(line, v.text); v.text {
			v.report.Text++
			return
		}
	}
	if v.Full || !begins || !ends || bytes.Contains(line[1:], []byte(jsonline.HeadOpen)) {
		if err := jsonline.Valid(line); err != nil {
			v.torn(&v.report.Files[file], strings.TrimPrefix(err.Error(), "check line: "))
			return
		}
	}
	if !ends {
		v.report.Other++
		return
	}
	r := v.run(string(tail.App), string(tail.Worker), string(tail.Run))
	v.spans += r.add(file, tail.Seq)
	if begins && string(head.Logger) == wire.OwnLogger {
		v.told(r, line, tail.Seq)
	}
	if v.spans > v.most {
		v.spans = 0
		for _, r := range v.runs {
			v.spans += r.shrink()
		}
		v.most = max(maxSpans, 2*v.spans)
	}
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
	case t.Msg == wire.MsgLost && t.Run != "" && t.First > 0 && t.First <= t.Last:
		r = v.run(t.App, t.Worker, t.Run)
		r.lost = append(r.lost, span{t.First, t.Last, t.Count})
	default:
		return
	}
	v.spans++
}
