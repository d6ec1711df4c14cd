package logdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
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
	root     filesystem.Root
	path     string
	compress layout.Compression
	expire   uint64 // generations up to here are deleted
	below    uint64 // generations from here on are not touched: recovery may have to find them as they are
	err      error  // why there is no plan; it is only reported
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

// post hands jobs over.
func (k *keeper) post(jobs ...*job) {
	for _, j := range jobs {
		if l, ok := j.root.(lazy); ok {
			j.root = l.Root // the only copy of a whole file is forced to the disk under any policy
		}
		if k.dir.opts.inline {
			k.do(j)
			continue
		}
		select {
		case k.jobs <- j:
		default: // far behind; every file comes again within sweepEvery
		}
	}
}

func (k *keeper) run() {
	defer close(k.ended)
	for j := range k.jobs {
		if k.ctx.Err() == nil || j.expire > 0 {
			k.do(j)
		}
	}
}

// close ends compression at the next step. Deletions are finished: a short job must not outrun retention.
func (k *keeper) close() {
	k.stop()
	close(k.jobs)
	<-k.ended
}

func (k *keeper) do(j *job) {
	err := k.process(j)
	if k.ctx.Err() != nil {
		return
	}
	if err != nil && !k.failing[j.path] {
		k.dir.opts.Report(Event{Kind: HousekeepingFailed, Path: k.dir.join(j.path), Err: err})
	}
	if k.failing[j.path] = true; err == nil {
		delete(k.failing, j.path)
	}
}

// process removes what retention says, and compresses what is left.
func (k *keeper) process(j *job) error {
	if j.err != nil {
		return j.err
	}
	old, err := j.list()
	if ignoreGone(err) != nil {
		return err
	}
	if old, err = j.prune(old); err != nil || k.ctx.Err() != nil || j.compress == layout.NoCompression {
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
}

// list is the rotated generations to delete or compress, the oldest first. What an interrupted compression has left is removed.
func (j *job) list() ([]generation, error) {
	dir, base := path.Split(j.path)
	names, err := j.root.List(path.Dir(j.path))
	if err != nil {
		return nil, fmt.Errorf("list rotated files: %w", err)
	}
	slices.Sort(names)
	var out []generation
	for _, name := range names {
		r, ok := layout.ParseRotated(name)
		if !ok || !r.Numbered() || r.Base != base || r.Number >= j.below {
			continue
		}
		_, plain := slices.BinarySearch(names, layout.RotatedName(base, r.Number))
		if r.Temporary || r.Compression != layout.NoCompression && plain {
			if err := j.root.Remove(dir + name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, fmt.Errorf("remove unfinished file: %w", err)
			}
			continue
		}
		if r.Number > j.expire && (r.Compression != layout.NoCompression || j.compress == layout.NoCompression) {
			continue
		}
		info, err := j.root.Lstat(dir + name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("stat rotated file: %w", err)
		}
		if info.Mode.IsRegular() {
			out = append(out, generation{r, dir + name})
		}
	}
	slices.SortFunc(out, func(a, b generation) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.name, b.name))
	})
	return out, nil
}

// prune removes what retention says, the oldest first, and returns what is left.
func (j *job) prune(old []generation) ([]generation, error) {
	before := len(old)
	for ; len(old) > 0 && old[0].Number <= j.expire; old = old[1:] {
		if err := j.root.Remove(old[0].name); ignoreGone(err) != nil {
			return old, fmt.Errorf("remove rotated file: %w", err)
		}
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
	info, err := in.Stat()
	if err != nil {
		return err
	}
	final := g.name + string(j.compress)
	tmp := final + ".tmp"
	defer func() {
		if err == nil {
			return
		}
		_ = j.root.Remove(tmp)
		if _, gone := j.root.Lstat(g.name); gone == nil {
			_ = j.root.Remove(final) // a generation is not left in two files
		}
	}()
	out, err := createLike(j.root, tmp, info)
	if err != nil {
		return err
	}
	err = pack(k.ctx, out, io.NewSectionReader(in, 0, info.Size), j.compress)
	if err = errors.Join(err, out.Close()); err != nil {
		return err
	}
	if err := j.root.SetAccess(tmp, info.Mode, info.Owner); err != nil {
		return err
	}
	if err := j.root.SetTime(tmp, info.ModTime); err != nil {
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
