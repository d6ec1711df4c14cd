package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A directory is a log directory, and what it knows about its log.
type directory struct {
	path  string
	all   bool     // it was asked for
	named []string // or these of its logs

	// state is read before the files, so that all of it must be in them, also while a collector writes.
	state       *journal.State
	journaled   bool // state is from a journal
	noted       bool // the handlers are known
	running     bool
	since       int64 // when the running collector started, in Unix seconds
	interrupted bool  // the last commit is unfinished

	logs      []*log
	reach     reach
	uncounted bool // the catalog does not know the lines of some files
	findings  []verdict.Finding
	notes     []string
}

// reach is what the sequence numbers in some files can show. The catalog and the journal's counts cover the rest.
type reach int

const (
	everything   reach = iota // every seq of every run must be there
	noBeginnings              // retention has deleted the oldest records
	orderOnly                 // the files hold a selection: a gap says nothing
)

// A log is the files that one handler writes under one name.
type log struct {
	layout.Log
	files []layout.File
	read  []File // of each of files
}

func (d *directory) unproven(format string, args ...any) {
	d.findings = append(d.findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: fmt.Sprintf(format, args...)})
}

// explainsGaps reports whether a gap cannot be a filter's doing: the handlers are known, or files are damaged.
func (d *directory) explainsGaps() bool {
	return d.noted || verdict.Of(d.findings...).Count(verdict.FilesMissing) > 0
}

func (d *directory) open() error {
	holder, running := filesystem.HolderOf(layout.State(d.path, layout.Lock))
	d.running, d.since = running, holder.Since
	err := d.readJournal()
	for tries := 0; d.running && len(d.state.Staged) > 0 && tries < 200; tries++ {
		time.Sleep(5 * time.Millisecond) // the files are getting their names
		err = d.readJournal()
	}
	_, noState := os.Stat(layout.State(d.path))
	switch {
	case errors.Is(noState, fs.ErrNotExist) && d.all:
		d.unproven("%s has no journal, so records missing at the end of a run cannot be detected; name its files to check only those", d.path)
	case errors.Is(noState, fs.ErrNotExist):
		d.notes = append(d.notes, fmt.Sprintf("%s has no journal, so records missing at the end of a run cannot be detected", d.path))
	case errors.Is(err, fs.ErrPermission):
		d.unproven("the journal of %s is not readable; run verify as the collector's user", d.path)
	case err != nil:
		d.unproven("the journal of %s cannot be used (%v); the next start rebuilds it", d.path, err)
	case d.interrupted && !d.running || len(d.state.Staged) > 0:
		d.unproven("the last commit in %s is unfinished; start the collector to recover", d.path)
	}
	if stream := d.state.Position.Stream; stream != "" && !d.running {
		d.notes = append(d.notes, "no collector is running; records that may wait in the stream "+stream+" are not checked")
	}
	if len(d.state.Staged) > 0 {
		d.reach = orderOnly
	}
	return d.chooseLogs()
}

func (d *directory) readJournal() error {
	d.state, d.journaled = journal.NewState(), false
	h, err := layout.ReadJournal(d.path)
	if err != nil {
		return err
	}
	if h.Damage != nil {
		return h.Damage
	}
	last := len(h.Later) - 1
	if d.interrupted = last >= 0 && !layout.Written(d.path, h.Later[last]); d.interrupted {
		h.Later = h.Later[:last]
	}
	if d.state, d.journaled = h.Latest(), true; h.Unreadable {
		return errors.New("some of its lines are damaged")
	}
	return nil
}

// chooseLogs picks the logs to read: those asked for, or all that may hold a record which no other one has.
func (d *directory) chooseLogs() error {
	there, err := layout.Logs(d.path)
	if err != nil {
		return err
	}
	names := slices.Concat(d.state.Paths(), d.named) // also logs of which no file is left
	for _, l := range there {
		names = append(names, l.Name)
	}
	var outputs []layout.Output
	if outputs, d.noted = layout.ReadOutputs(d.path); !d.noted {
		outputs = d.assumeOutputs(names)
	}
	whole, hasWhole := layout.Whole(outputs)
	for _, o := range outputs {
		if !o.Former && !layout.Placeholder.MatchString(o.Path) {
			names = append(names, o.Path)
		}
	}
	slices.Sort(names)
	redundant := layout.Redundant(d.path, outputs)
	for _, name := range slices.Compact(names) {
		switch o, ok := layout.OutputOf(outputs, name); {
		case !ok:
		case slices.Contains(d.named, name) || d.all && (!d.noted || !redundant(name)):
			d.logs = append(d.logs, &log{Log: layout.Log{Path: filepath.Join(d.path, name), Name: name, Output: o}})
			if lacks := o.Lacks(); lacks != "" && (!hasWhole || !d.all) {
				d.notes = append(d.notes, lacks)
			}
		case o == whole:
			hasWhole = false
		}
	}
	if !hasWhole {
		d.reach = orderOnly
	}
	if d.all && !slices.ContainsFunc(outputs, func(o layout.Output) bool { return o.JSON }) {
		return fmt.Errorf("%w in %s", layout.ErrNoLog, d.path)
	}
	return nil
}

// assumeOutputs stands in for the note of the handlers: the main log, or all JSON logs together, have every record.
func (d *directory) assumeOutputs(names []string) (outputs []layout.Output) {
	main, err := layout.Find(d.path)
	if err == nil {
		names = append(slices.Clone(d.named), main.Name)
	}
	for _, name := range names {
		if slices.Contains(d.named, name) || d.all && (name == main.Name || filepath.Ext(name) == ".jsonl" && name != layout.Rejected) {
			outputs = append(outputs, layout.Output{Path: name, JSON: true})
		}
	}
	return outputs
}

// read reads the directory's logs.
func (d *directory) read(ctx context.Context, v *verifier) error {
	list := layout.Snapshot{}.List
	if d.running {
		list = layout.List
	}
	listed := d.state.Paths()
	for _, l := range d.logs {
		files, err := list(l.Path)
		if err != nil {
			return err
		}
		// A file of the user's, such as an export, can fit a path with a placeholder.
		_, ours := slices.BinarySearch(listed, l.Name)
		if ours || !d.journaled || d.state.Rebuilt || l.Name == l.Output.Path || slices.Contains(d.named, l.Name) || len(files) > 0 && files[0].Active == nil {
			err = d.readLog(ctx, v, l, files)
		}
		if layout.Close(files); err != nil {
			return err
		}
	}
	return nil
}

func (d *directory) readLog(ctx context.Context, v *verifier, l *log, files []layout.File) error {
	bases := map[uint32]int64{}
	for _, g := range d.state.Generations(l.Name) {
		bases[g.Head] = g.Base
	}
	for _, f := range files {
		h, done, err := f.Open()
		if errors.Is(err, fs.ErrNotExist) {
			d.reach = orderOnly // retention is faster than we are
			continue
		}
		if err != nil {
			return err
		}
		read, err := v.read(ctx, h.Name(), io.NewSectionReader(h, 0, math.MaxInt64), source{
			log: l.Path, bases: bases,
			growing: f.Active != nil && (d.running || d.interrupted), countOnly: !l.Output.JSON && !slices.Contains(d.named, l.Name),
		})
		if done(); err != nil {
			return err
		}
		l.files, l.read = append(l.files, f), append(l.read, read)
	}
	return nil
}
