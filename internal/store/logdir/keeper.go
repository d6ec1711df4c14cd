package logdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// keeper compresses rotated files and removes what retention says, in a goroutine of its own. Rotated files are its own: nobody else
// removes one. It looks at the directory afresh each time, and can be interrupted anywhere:
//
//  1. compress app.log.000007 into app.log.000007.gz.tmp
//  2. fsync it and read it back
//  3. rename it to app.log.000007.gz, fsync of the directory
//  4. remove app.log.000007
//
// While the plain file is there, it is the truth, and what is beside it is removed at the next look.
type keeper struct {
	dir     *Dir // only what never changes
	ctx     context.Context
	stop    context.CancelFunc
	jobs    chan *job
	ended   chan struct{}
	failing map[string]bool // path: has been reported
}

// job is a file whose rotated generations are to be looked after.
type job struct {
	root  filesystem.Root
	path  string
	opts  FileOptions
	below uint64 // generations from here on are not touched
	size  int64  // of the file itself
}

func newKeeper(d *Dir) *keeper {
	k := &keeper{dir: d, jobs: make(chan *job, 4096), ended: make(chan struct{}), failing: map[string]bool{}}
	k.ctx, k.stop = context.WithCancel(context.Background())
	if d.opts.inline {
		close(k.ended)
	} else {
		go k.run()
	}
	return k
}

// post has the file's rotated generations looked after, but for one that recovery may still have to find as it is.
func (k *keeper) post(f *File) {
	j := &job{root: k.dir.root, path: f.path, opts: f.opts, below: math.MaxUint64}
	if f.known {
		j.below, j.size = f.st.Gen, f.st.To
	}
	if l, ok := j.root.(lazy); ok {
		j.root = l.Root // the only copy of a whole file is forced to the disk under any policy
	}
	if k.dir.opts.inline {
		k.do(j)
		return
	}
	select {
	case k.jobs <- j:
	default: // far behind; every file comes again within sweepEvery
	}
}

func (k *keeper) run() {
	defer close(k.ended)
	for {
		select {
		case j := <-k.jobs:
			k.do(j)
		case <-k.ctx.Done():
			return
		}
	}
}

// close ends the work at the next step.
func (k *keeper) close() {
	k.stop()
	<-k.ended
}

func (k *keeper) do(j *job) {
	err := k.tend(j)
	if k.ctx.Err() != nil {
		return
	}
	if err != nil && !k.failing[j.path] {
		k.dir.opts.Report(Event{Kind: HousekeepingFailed, Path: k.dir.join(j.path), Err: err})
	}
	k.failing[j.path] = err != nil
}

// tend removes what retention says, and compresses what is left.
func (k *keeper) tend(j *job) error {
	old, err := j.list()
	if err != nil {
		return err
	}
	if old, err = k.prune(j, old); err != nil || j.opts.Compress == layout.NoCompression {
		return err
	}
	for _, g := range old {
		if g.Compression != layout.NoCompression {
			continue
		}
		if err := k.compress(j, g); err != nil {
			return fmt.Errorf("compress %s: %w", g.name, err)
		}
	}
	return nil
}

// generation is a rotated file.
type generation struct {
	layout.Rotated
	name string // with its directory
	size int64
	time time.Time
}

// list is the rotated generations, the oldest first. What an interrupted compression has left is removed.
func (j *job) list() ([]generation, error) {
	dir, base := path.Split(j.path)
	names, err := j.root.List(path.Dir(j.path))
	if err != nil {
		return nil, fmt.Errorf("list rotated files: %w", err)
	}
	var out []generation
	for _, name := range names {
		r, ok := layout.ParseRotated(name)
		if !ok || !r.Numbered() || r.Base != base || r.Number >= j.below {
			continue
		}
		if r.Temporary || r.Compression != layout.NoCompression && slices.Contains(names, layout.RotatedName(base, r.Number)) {
			if err := j.root.Remove(dir + name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, fmt.Errorf("remove unfinished file: %w", err)
			}
			continue
		}
		info, err := j.root.Lstat(dir + name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look at rotated file: %w", err)
		}
		if info.Mode.IsRegular() {
			out = append(out, generation{r, dir + name, info.Size, info.ModTime})
		}
	}
	slices.SortFunc(out, func(a, b generation) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.name, b.name))
	})
	return out, nil
}

// prune removes what retention says, the oldest first, and returns what is left.
func (k *keeper) prune(j *job, old []generation) ([]generation, error) {
	total := j.size
	for _, g := range old {
		total += g.size
	}
	before := len(old)
	for o := &j.opts; len(old) > 0; old = old[1:] {
		g := old[0]
		if !(o.Keep > 0 && len(old) > o.Keep || o.MaxTotal > 0 && total > o.MaxTotal ||
			o.MaxAge > 0 && k.dir.opts.Clock().Sub(g.time) > o.MaxAge) {
			break
		}
		if err := j.root.Remove(g.name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return old, fmt.Errorf("remove rotated file: %w", err)
		}
		total -= g.size
	}
	if len(old) == before {
		return old, nil
	}
	return old, j.root.Sync(path.Dir(j.path))
}

// compress puts a compressed file into the place of a plain one.
func (k *keeper) compress(j *job, g generation) (err error) {
	in, err := j.root.Open(g.name, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer in.Close()
	final := g.name + string(j.opts.Compress)
	tmp := final + ".tmp"
	out, err := j.root.Open(tmp, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			return
		}
		_ = j.root.Remove(tmp)
		if _, gone := j.root.Lstat(g.name); gone == nil {
			_ = j.root.Remove(final) // a generation is not left in two files
		}
	}()
	err = pack(k.ctx, out, io.NewSectionReader(in, 0, g.size), j.opts.Compress)
	if err = errors.Join(err, out.Close()); err != nil {
		return err
	}
	if err := j.root.SetTime(tmp, g.time); err != nil {
		return err
	}
	if err := j.root.Rename(tmp, final); err != nil {
		return err
	}
	if err := j.root.Sync(path.Dir(final)); err != nil {
		return err
	}
	return j.root.Remove(g.name)
}
