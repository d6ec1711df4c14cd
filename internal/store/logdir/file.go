package logdir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// File is one log file: what is written now, under its name, and the generations that were rotated. It belongs to the writer.
type File struct {
	// Wrote, if it is set, is called after each commit with what that has added to a generation. It must not keep lines.
	Wrote func(at layout.Place, lines []byte)

	dir  *Dir
	path string
	opts FileOptions

	// st is the generation that is being written, up to the last commit. known: the journal has it, and nothing that somebody else
	// did to the file since the last look stands against it.
	st    journal.File
	known bool
	first layout.Place    // see First
	model filesystem.Info // as it was last seen: its successor gets this mode and owner

	h     filesystem.Handle // nil: not open
	dirty bool              // written since the last sync began: it is in dir.dirty
	lines []byte            // appended since the last commit

	pinned bool // its rotation is postponed, which has been reported
}

// File gives the log file at path, relative to the directory, with slashes. It and the directories above it are made where they are missing. Asking
// again for the same path gives the same File, with the options of the first time.
//
// What stands in a file that the journal does not know is kept: it is written behind its last whole line.
func (d *Dir) File(name string, o FileOptions) (*File, error) {
	if d.failed == ErrClosed {
		return nil, ErrClosed
	}
	if f := d.files[name]; f != nil {
		return f, nil
	}
	switch {
	case !filepath.IsLocal(name) || name != path.Clean(name) || name == ".":
		return nil, fmt.Errorf("open log file %s: %w", name, ErrOutside)
	case layout.Reserved(path.Base(name)) || name == stateDir || path.Dir(name) == stateDir:
		return nil, fmt.Errorf("open log file %s: %w", name, ErrReservedName)
	}
	f := &File{dir: d, path: name, opts: o}
	f.restore()
	// Opened now, so that a file that cannot be had is the problem of the one who asks for it, and not of a commit.
	if err := f.open(os.O_CREATE); err != nil {
		return nil, fmt.Errorf("open log file: %w", err)
	}
	d.files[name] = f
	d.sweepWithin(o.MaxAge)
	if d.failed == nil {
		_ = d.fail(d.retain(map[string]FileOptions{name: o})) // the next Commit returns it
	}
	return f, nil
}

// Committed is how far the file is as of the last Commit; zero before the first one to a file that the journal does not know.
func (f *File) Committed() layout.Place { return layout.Place{Generation: f.st.Gen, Offset: f.st.To} }

// First is where the first commit to the file since Open began; zero before it.
func (f *File) First() layout.Place { return f.first }

// Append takes whole lines for the next Commit. It copies p and does no I/O.
func (f *File) Append(p []byte) {
	if len(p) == 0 {
		return
	}
	if len(f.lines) == 0 {
		f.dir.touched = append(f.dir.touched, f)
		f.dir.kept -= cap(f.lines)
	}
	f.lines = append(f.lines, p...)
}

// restore takes over what the journal says, after a recovery.
func (f *File) restore() {
	f.st, f.known = f.dir.h.Base.Files[f.path]
	f.st.Path = f.path
}

func (f *File) open(create int) error {
	d := f.dir
	if f.h != nil {
		return nil
	}
	if d.open >= d.opts.maxOpen {
		if err := d.closeFiles(); err != nil {
			return err
		}
	}
	if create != 0 {
		if err := f.inherit(); err != nil {
			return err
		}
	}
	h, err := d.root.Open(f.path, os.O_RDWR|os.O_APPEND|create)
	if err != nil {
		return err
	}
	f.h = h
	d.open++
	return nil
}

// closeFiles closes all files, once they are on the disk: what is written through one descriptor and synced through another
// would lose its errors.
func (d *Dir) closeFiles() error {
	if err := d.await(); err != nil {
		return err
	}
	if err := d.syncFiles(d.takeDirty()); err != nil {
		return err
	}
	for _, f := range d.files {
		f.close()
	}
	return nil
}

func (f *File) close() {
	if f.h != nil {
		_ = f.h.Close()
		f.h = nil
		f.dir.open--
	}
}

// appended is what the journal says of some lines that are added to a file.
func appended(st journal.File, lines []byte) journal.File {
	newline := []byte{'\n'}
	next := journal.File{Path: st.Path, Gen: st.Gen, From: st.To, To: st.To + int64(len(lines)), Sum: crc32.Checksum(lines, castagnoli)}
	next.Lines = st.Lines + uint64(bytes.Count(lines, newline))
	if st.To == 0 {
		first, _, _ := bytes.Cut(lines, newline)
		next.Head = layout.HeadOf(first)
	}
	return next
}

// committed takes notice of a commit, which has added these parts of files among others.
func (f *File) committed(parts []journal.File) {
	lines := f.lines
	for _, st := range parts {
		if st.Path != f.path {
			continue
		}
		at := layout.Place{Generation: st.Gen, Offset: st.From}
		if f.first = cmp.Or(f.first, at); f.Wrote != nil {
			f.Wrote(at, lines[:st.To-st.From])
		}
		lines = lines[st.To-st.From:]
	}
}

// write writes the lines that wait, after which the file is in the state next.
func (f *File) write(next journal.File) error {
	if err := f.open(0); err != nil {
		return fmt.Errorf("open log file: %w", err)
	}
	if !f.dirty {
		f.dirty = true
		f.dir.dirty = append(f.dir.dirty, f)
	}
	if err := writeAll(f.h, f.lines[:next.To-next.From]); err != nil {
		return fmt.Errorf("write log file: %w", err)
	}
	if err := f.keptName(next); err != nil {
		return err
	}
	f.st = f.st.Then(next)
	return nil
}

// checkPath takes notice of what others did to the file. It comes before each commit, so that what we write stands where the
// journal says it does, and never in a file that has lost its name.
func (f *File) checkPath() error {
	if !f.known {
		return nil
	}
	info, ours, err := f.stat()
	if err != nil {
		return err
	}
	if !ours {
		return f.gone()
	}
	if f.model = info; info.Size == f.st.To {
		return nil
	}
	e := Event{Kind: Appended, Path: f.dir.join(f.path), Expected: f.st.To, Found: info.Size}
	if info.Size < f.st.To {
		e.Kind, e.Detail = Emptied, "records written since the last copy may be missing"
	}
	f.dir.opts.Report(e)
	f.known = false
	return nil
}

// keptName takes back what was just written if somebody has renamed or deleted the file meanwhile: a program that compresses it then, and
// deletes it, may not have seen that. The next file gets it.
func (f *File) keptName(next journal.File) error {
	info, ours, err := f.stat()
	if ours && next.From > 0 && info.Size == next.To-next.From {
		return errors.Join(errMoved, f.h.Truncate(0)) // it was emptied just before: the bytes are not where the journal says
	}
	if err != nil || ours {
		return err
	}
	return errors.Join(errMoved, f.h.Truncate(next.From))
}

// stat describes what the file's name leads to, and says whether that is ours.
func (f *File) stat() (info filesystem.Info, ours bool, err error) {
	info, err = f.dir.root.Lstat(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return info, false, nil
	}
	if err != nil {
		return info, false, fmt.Errorf("stat log file: %w", err)
	}
	return info, info.ID.Inode == f.st.Inode, nil
}

// gone lets go of a file that somebody renamed or deleted. The next one is made when there is something to write.
func (f *File) gone() error {
	d := f.dir
	e := Event{Kind: Deleted, Path: d.join(f.path), Expected: f.st.To}
	name, _ := d.nameOf(f.st)
	if name == "" {
		name = d.rotatedByOthers(f.st)
	}
	if name != "" {
		e.Kind, e.Kept, e.Found = Renamed, d.join(name), f.st.To
	}
	d.opts.Report(e)
	f.known, d.suspect = false, true
	if err := d.note(&journal.Entry{Closed: []journal.Generation{f.st.Generation()}}); err != nil {
		return err
	}
	f.close()
	f.st = journal.File{Path: f.path, Gen: max(f.st.Gen, d.h.Base.NextGen(f.path))}
	return nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
