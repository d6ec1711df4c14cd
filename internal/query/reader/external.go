package reader

import (
	"context"
	"fmt"
	"hash/fnv"
	"os"
	"path"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// An external file is another program's log. It is parsed as it is read, always from the start. Each file becomes one run of a
// worker that is named after the file.

// ExternalApp is the app of an external file's records.
const ExternalApp = "file"

const readSize = 64 << 10

// AllExternal reports whether the log consists only of other programs' files. Those have no verdict.
func (l *Log) AllExternal() bool { return len(l.nativeSources()) == 0 }

// An externalReader shows the records of one external source.
type externalReader struct {
	*emitter
	tail *tailBuffer
	err  error // the first error from showing a record
}

func (s Source) walkExternal(ctx context.Context, req Request, out resultSink) error {
	tail := &tailBuffer{limit: max(0, req.Last), show: out.show}
	r := &externalReader{tail: tail}
	if req.Last != 0 {
		out.show = r.hold
	}
	r.emitter = newEmitter(req, out)
	var err error
	if s.pipe != nil {
		err = r.readPipe(ctx, s.pipe)
	} else {
		err = r.readFiles(ctx, s.Path)
	}
	if err == nil {
		err = r.flushHeld()
	}
	if err != nil {
		return err
	}
	return showNotes(r.show, filter.Warnings(r.matcher))
}

// hold buffers records until it is known which are the last ones.
func (r *externalReader) hold(f Result) error {
	if f.Notice != "" {
		return r.tail.show(f)
	} else if r.Last < 0 {
		return nil
	}
	if keep := (r.Last + 1) * (2*r.ContextRecords + 1); r.Last > 0 && len(r.tail.held)/2 > keep {
		r.tail.held = append(r.tail.held[:0], r.tail.held[len(r.tail.held)-keep:]...)
	}
	return r.tail.add(f)
}

// flushHeld flushes the held records. It is called on reaching the current end of the input.
func (r *externalReader) flushHeld() error {
	r.Last = 0
	if r.err != nil {
		return r.err
	}
	return r.tail.flush()
}

// pause calls flushHeld and then waits. It is for a follower.
func (r *externalReader) pause(d time.Duration) error {
	if err := r.flushHeld(); err != nil {
		return err
	}
	return r.wait(d)
}

// emitRecord shows a record, after a note if it is the first whose time is not in the zone that the user named.
func (r *externalReader) emitRecord(parser *parse.FileParser, source string, line []byte) {
	if r.err == nil && r.TimeZone != nil && parser.AssumedZoneDiffers(r.TimeZone) {
		r.err = showInfo(r.show, fmt.Sprintf("times without a zone in %s are read as local; if they are in %s, set TZ=%[2]s",
			source, r.TimeZone))
		r.TimeZone = nil
	}
	if r.err == nil {
		r.err = r.processLine(line)
	}
}

// reportNULs reports the NUL bytes that a parser has skipped in a source.
func (r *externalReader) reportNULs(parser *parse.FileParser, source string) {
	if n := parser.SkippedNULs(); n > 0 && r.err == nil {
		r.err = showInfo(r.show, fmt.Sprintf("skipped %d NUL bytes in %s; rotation with copytruncate can leave them", n, source))
	}
}

func externalRunID(source string) string {
	hash := fnv.New64a()
	hash.Write([]byte(source))
	return fmt.Sprintf("%010x", hash.Sum64()>>24)
}

// newExternalParser returns a parser that adds an identity and a seq to each record. A record that already has an app, worker, run
// or seq is left unchanged.
func newExternalParser(worker, run string, modTime func() time.Time, emit func(line []byte)) *parse.FileParser {
	tail := wire.AppendTrailer(nil, record.Identity{App: ExternalApp, Worker: worker, Run: run})
	var seq uint64
	var buf []byte
	return parse.NewFileParser(modTime, func(line []byte) {
		if !hasIdentity(line) {
			seq++
			buf = wire.AppendSeqEnd(append(append(buf[:0], line[:len(line)-1]...), tail...), seq)
			line = buf[:len(buf)-1]
		}
		emit(line)
	})
}

func hasIdentity(line []byte) bool {
	for key := range jsonline.Fields(line) {
		switch string(key) {
		case "app", "worker", "run", "seq":
			return true
		}
	}
	return false
}

// withoutTextCopies removes the files of text handlers that were named together with their directory's JSON log, as by a
// shell's *. Text has no run and seq, so its records would count twice. If the JSON log lacks some records, the text file is
// kept. Either way the JSON source gets a note.
func withoutTextCopies(sources []Source) []Source {
	var copies []Source
	for _, text := range sources {
		if !text.isTextHandlerFile() {
			continue
		}
		isTwin := func(s Source) bool { return s.Handler.JSON && sameFile(s.Dir, text.Dir) }
		complete := slices.IndexFunc(sources, func(s Source) bool { return isTwin(s) && s.getsEveryRecord() })
		if complete >= 0 {
			copies = append(copies, text)
			sources[complete].textCopyNote = fmt.Sprintf("text copies of %s, such as %s, are skipped; to read one, name it alone",
				sources[complete].Path, text.Path)
		} else if i := slices.IndexFunc(sources, isTwin); i >= 0 {
			sources[i].textCopyNote = fmt.Sprintf("records that are in both %s and %s count twice", sources[i].Path, text.Path)
		}
	}
	return slices.DeleteFunc(sources, func(s Source) bool { return slices.Contains(copies, s) })
}

// isTextHandlerFile reports whether a text handler of the directory wrote the file, which may be a rotated one.
func (s Source) isTextHandlerFile() bool {
	if !s.external || s.pipe != nil {
		return false
	}
	output := s.Handler
	if rotated, ok := layout.ParseRotated(path.Base(s.Name)); ok && output.Path == "" {
		outputs, _ := layout.ReadHandlers(s.Dir)
		output, _ = layout.HandlerOf(outputs, path.Join(path.Dir(s.Name), rotated.Base))
	}
	return output.Path != "" && !output.JSON
}

func (s Source) getsEveryRecord() bool {
	return s.Handler.DescribeOmissions() == "" && !layout.PlaceholderPattern.MatchString(s.Handler.Path)
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}
