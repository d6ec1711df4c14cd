// Package undelivered answers, for verify, the readers, the collector, a closing master and drain alike: where are the
// buffer files of a log, and which of their records does it lack?
package undelivered

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// Patience is how long a buffer may release nothing while a collector runs, before that counts against the verdict.
const Patience = 3 * time.Second

// A Buffer is a file with records that the log lacks.
type Buffer struct {
	ring.Listed
	Records uint64
}

// Key names the buffer, as it is now, in a verdict.Excuse.
func (b Buffer) Key() string { return fmt.Sprint(b.Info.Identity.Run, "#", b.Stats.Last) }

// Count returns how many records of a buffer the log lacks. One that is committed, and whose worker has not heard so yet, is
// delivered.
func Count(f ring.Listed, committed journal.Run) uint64 {
	var rejected uint64
	for _, reasons := range f.Stats.Dropped {
		rejected += reasons[ring.Rejected]
	}
	accounted := less(committed.Last+committed.Excess, committed.Dropped) // written, lost or unseen
	return min(f.Stats.Held, less(f.Stats.Last, committed.Last), less(f.Stats.Admitted, rejected+accounted))
}

// Find returns the buffers of a log directory that hold records beyond what is committed of their run, and the files
// that cannot be read. It waits up to patience for each buffer to release a record: then its records are only on their way.
func Find(ctx context.Context, dir string, committed func(run string) journal.Run, patience time.Duration) (stuck []Buffer, unreadable []ring.Listed) {
	for _, dir := range layout.BufferDirs(dir) {
		files, _ := ring.List(dir, "") // only an embedded master has them
		for _, f := range files {
			if f.Err != nil {
				unreadable = append(unreadable, f)
			} else if f.Stats.Held > 0 {
				stuck = append(stuck, Buffer{f, Count(f, committed(f.Info.Identity.Run))})
			}
		}
	}
	stuck = slices.DeleteFunc(stuck, func(b Buffer) bool { return b.Records == 0 })
	end := time.Now().Add(patience)
	for pause := 20 * time.Millisecond; len(stuck) > 0 && time.Now().Before(end); pause *= 2 {
		select {
		case <-ctx.Done():
			return stuck, unreadable
		case <-time.After(min(pause, time.Until(end))):
		}
		stuck = slices.DeleteFunc(stuck, func(b Buffer) bool { return b.Remaining() < b.Stats.Held })
	}
	return stuck, unreadable
}

// Records is the sum of what Find returns, by the directory's own journal. It waits only while a collector runs.
func Records(dir string, patience time.Duration) (n uint64) {
	var state *journal.State
	committed := func(run string) journal.Run {
		if state == nil {
			state = journal.NewState()
			if h, err := layout.ReadJournal(dir); err == nil { // or else all that the buffers hold counts
				state = h.Latest()
			}
		}
		return state.Run(run)
	}
	stuck, _ := Find(context.Background(), dir, committed, 0)
	if len(stuck) == 0 {
		return 0
	}
	if _, running := filesystem.HolderOf(layout.State(dir, layout.Lock)); running {
		stuck, _ = Find(context.Background(), dir, committed, patience)
	}
	for _, b := range stuck {
		n += b.Records
	}
	return n
}

// ErrSeveralLogs comes from Dirs for a directory in which the masters of several logs keep buffers.
var ErrSeveralLogs = errors.New("holds the buffers of several logs")

// Dirs returns the buffer directories that a path stands for: those of a log directory, or the path itself and the one
// that a master has made in it. masterPrefix begins the name of such a one.
func Dirs(path, masterPrefix string) ([]string, error) {
	dirs := slices.DeleteFunc(layout.BufferDirs(path), func(dir string) bool {
		info, err := os.Stat(dir)
		return err != nil || !info.IsDir()
	})
	if len(dirs) > 0 {
		return dirs, nil
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		dir := filepath.Join(path, e.Name())
		if e.IsDir() && strings.HasPrefix(e.Name(), masterPrefix) && len(ring.Readable([]string{dir}, "")) > 0 {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) > 1 {
		return []string{path}, ErrSeveralLogs
	}
	return append([]string{path}, dirs...), err
}

// less is a - b, and at least 0.
func less(a, b uint64) uint64 { return a - min(a, b) }
