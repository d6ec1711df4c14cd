package collector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/pkg/record"
)

// fileHandler writes records, as they are or rendered, to a file, or to one file for each value of its path's placeholders. The writer
// owns it.
type fileHandler struct {
	index   int    // of the handler, in group.parts
	path    string // below the log directory
	options logdir.FileOptions
	dir     *logdir.Dir
	// owner says which handler a file belongs to, by its path. A file has one handler: two would write the same records twice.
	owner   map[string]int
	notes   *notes
	render  renderer // nil: as they are
	scratch []byte

	only      *logdir.File      // of a path without placeholders
	times     *timeindex.Writer // of only, if that is JSON
	files     map[place]*logdir.File
	most      int               // files; maxFiles
	created   map[string]int    // by worker, how many of them it was the first to use
	createdBy map[string]string // by file, that worker
	last      place
	file      *logdir.File // of last, since records of one logger come in rows

	failed, opened atomic.Uint64 // failed: records that the format failed for, and files that cannot be used

	mu   sync.Mutex
	done HandlerStats // what is committed
}

// place is what the path of a record's file follows from.
type place struct {
	run    *run
	logger string
}

// Workers choose the names, so there is a limit to how many files they can make, and to how much memory the names take. No worker makes more
// files than it leaves to the others. What goes beyond the first limit has a file of its own; what goes beyond the others is looked up anew each time.
const (
	maxFiles     = 1024
	maxPlaces    = 4096
	maxKnownName = 512
)

// newFileHandler opens the file of a path without placeholders, so that one that cannot be written is a problem at the start.
func newFileHandler(index int, h handlerurl.Spec, dir *logdir.Dir, owner map[string]int, notes *notes, formats map[string]logrus.Formatter) (*fileHandler, error) {
	f := &fileHandler{
		index: index, path: h.Place, options: h.Files, dir: dir, owner: owner, notes: notes,
		files: make(map[place]*logdir.File), most: maxFiles, created: make(map[string]int), createdBy: make(map[string]string),
	}
	f.render = newRenderer(h.Format, formats, record.TextOptions{Stack: true}, &f.failed)
	var err error
	if !handlerurl.HasPlaceholders(h.Place) {
		f.only, err = f.open(h.Place)
		f.done.File = h.Place
	} else {
		dir.Retain(logdir.Family{Path: h.Place, Options: h.Files, MayOwn: f.mayOwn, Expired: f.expired, NameOf: f.nameOf})
	}
	if f.only != nil && f.render == nil {
		f.times = timeindex.NewWriter(dir.Path(), h.Place)
		f.only.Wrote = f.times.Wrote
	}
	return f, err
}

// mayOwn reports whether no other handler writes a file.
func (h *fileHandler) mayOwn(name string) bool {
	owner, known := h.owner[name]
	return !known || owner == h.index
}

// nameOf is the file that a JSON line goes to.
func (h *fileHandler) nameOf(line []byte) string {
	head, begins := jsonline.ScanHead(line)
	tail, ends := jsonline.ScanTail(line)
	if !begins || !ends {
		return ""
	}
	return handlerurl.Expand(h.path, string(head.Logger), string(tail.App), string(tail.Worker), "")
}

// expired lets go of a file that retention has closed, so that it no longer counts against the most files.
func (h *fileHandler) expired(name string) {
	if worker, counted := h.createdBy[name]; counted {
		h.created[worker]--
		if h.created[worker] == 0 {
			delete(h.created, worker)
		}
	}
	delete(h.createdBy, name)
	delete(h.owner, name)
	h.opened.Store(h.opened.Load() - 1)
	clear(h.files)
	h.last, h.file = place{}, nil
}

func (h *fileHandler) take(g *group, lines []byte, n int, from *run) error {
	part := &g.parts[h.index]
	part.records += n
	if h.only != nil {
		part.bytes += h.append(h.only, lines)
		return nil
	}
	// Lines of one file that stand together go there together.
	var file *logdir.File
	begin, end := 0, 0
	for line := range Lines(lines).All() {
		f, err := h.fileFor(line, from)
		if err != nil {
			return err
		}
		if f != file && end > begin {
			part.bytes += h.append(file, lines[begin:end])
			begin = end
		}
		file = f
		end += len(line) + 1
	}
	part.bytes += h.append(file, lines[begin:end])
	return nil
}

// append gives lines to a file and returns how many bytes that makes there.
func (h *fileHandler) append(f *logdir.File, lines []byte) int {
	if h.render != nil {
		h.scratch = h.scratch[:0]
		for line := range Lines(lines).All() {
			h.scratch = h.render(h.scratch, line)
		}
		lines = h.scratch
		if cap(h.scratch) > 2*maxGroup {
			h.scratch = nil // something huge, once in a while: not kept for ever
		}
	}
	f.Append(lines)
	return len(lines)
}

func (h *fileHandler) fileFor(line []byte, from *run) (*logdir.File, error) {
	head, _ := jsonline.ScanHead(line)
	if from == h.last.run && string(head.Logger) == h.last.logger {
		return h.file, nil
	}
	at := place{from, string(head.Logger)}
	f := h.files[at]
	if f == nil {
		var err error
		if f, err = h.openFor(at); err != nil {
			return nil, err
		}
		if len(h.files) >= maxPlaces {
			clear(h.files)
		}
		if len(at.logger) <= maxKnownName {
			h.files[at] = f
		}
	}
	h.last, h.file = at, f
	return f, nil
}

// openFor opens the file for some records. One that cannot be had for a reason of its own must not hold up the others: its records go
// where those beyond the most files go.
func (h *fileHandler) openFor(at place) (*logdir.File, error) {
	id := at.run.id
	name := handlerurl.Expand(h.path, at.logger, id.App, id.Worker, "")
	owner, known := h.owner[name]
	if known && owner != h.index {
		// No record's own name has an escape like this.
		name = handlerurl.Expand(h.path, at.logger, id.App, id.Worker, fmt.Sprintf("%%also%d", h.index))
		_, known = h.owner[name]
	}
	other := handlerurl.Other(h.path)
	if left := h.most - int(h.opened.Load()); known || h.created[id.Worker] < left {
		f, err := h.open(name)
		if err == nil && !known {
			h.created[id.Worker]++
			h.createdBy[name] = id.Worker
		}
		if err == nil || !isBadPath(err) {
			return f, err
		}
		h.failed.Add(1)
		h.notes.diagnose(slog.LevelError, "cannot use log file; writing its records to the fallback file", other, "path", name, "error", err)
	}
	return h.open(other)
}

func (h *fileHandler) open(name string) (*logdir.File, error) {
	f, err := h.dir.File(name, h.options)
	if _, known := h.owner[name]; err == nil && !known {
		h.owner[name] = h.index
		h.opened.Add(1)
	}
	return f, err
}

// isBadPath reports whether err is about the one path: something else is there, or it must not be touched. Trying
// again will not help, while it may against a lack of descriptors or room.
func isBadPath(err error) bool {
	for _, bad := range []error{
		fs.ErrPermission, syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG, syscall.EINVAL,
		logdir.ErrReservedName, logdir.ErrOutside,
	} {
		if errors.Is(err, bad) {
			return true
		}
	}
	return false
}

func (h *fileHandler) committed(g *group) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.done.Records += uint64(g.parts[h.index].records)
	h.done.Bytes += uint64(g.parts[h.index].bytes)
	if h.only != nil {
		h.done.To = Place(h.only.Committed())
		h.done.From = cmp.Or(h.done.From, Place(h.only.First()), h.done.To)
	}
}

func (h *fileHandler) stats() HandlerStats {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.done
	s.Errors, s.Files = h.failed.Load(), int(h.opened.Load())
	return s
}

// close leaves the files open: they belong to the log directory.
func (h *fileHandler) close(context.Context) error {
	if h.times != nil {
		h.times.Flush()
	}
	return nil
}
