package logdir

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// memRoot is a directory of the disk, with all that is below it.
type memRoot struct {
	mount *mount
	node  *node
	path  string
}

// do performs a call on a directory entry.
func (r *memRoot) do(op, name string, f func(dir *node, base string) error) error {
	return r.mount.call(op, path.Join(r.path, name), func(outcome) error {
		dir := r.node
		for _, part := range strings.Split(path.Dir(name), "/") {
			if part != "." {
				if dir = dir.entries[part]; dir == nil || !dir.dir {
					return fs.ErrNotExist
				}
			}
		}
		return f(dir, path.Base(name))
	})
}

func (r *memRoot) Open(name string, flag int) (filesystem.Handle, error) {
	if flag&os.O_CREATE != 0 {
		r.mount.disk.mu.Lock()
		if !r.mount.dead {
			r.mount.disk.makeDir(r.node, path.Dir(name))
		}
		r.mount.disk.mu.Unlock()
	}
	var out *memHandle
	err := r.do("open", name, func(dir *node, base string) error {
		n := dir.entries[base]
		switch {
		case n == nil && flag&os.O_CREATE == 0:
			return fs.ErrNotExist
		case n == nil:
			n = r.mount.disk.newNode(false)
			dir.set(entryChange{base: n})
		case flag&os.O_EXCL != 0:
			return fs.ErrExist
		case n.dir || n.link != "":
			return filesystem.ErrNotRegular
		}
		if flag&os.O_TRUNC != 0 && len(n.data) > 0 {
			c := change{truncate: true}
			n.apply(c)
			n.changes = append(n.changes, c)
		}
		out = &memHandle{mount: r.mount, node: n, path: path.Join(r.path, name), appends: flag&os.O_APPEND != 0}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

func (r *memRoot) Mkdir(name string) error {
	return r.do("mkdir", name, func(dir *node, base string) error {
		if dir.entries[base] == nil {
			dir.set(entryChange{base: r.mount.disk.newNode(true)})
		}
		return nil
	})
}

func (r *memRoot) Lstat(name string) (info filesystem.Info, err error) {
	err = r.do("lstat", name, func(dir *node, base string) error {
		n := dir.entries[base]
		if n == nil {
			return fs.ErrNotExist
		}
		info = r.mount.disk.info(n)
		return nil
	})
	return info, err
}

func (r *memRoot) List(name string) (names []string, err error) {
	err = r.do("list", path.Join(name, "x"), func(dir *node, _ string) error {
		names = slices.Sorted(maps.Keys(dir.entries))
		return nil
	})
	return names, err
}

func (r *memRoot) Rename(oldname, newname string) error { return r.rename(oldname, newname, true) }

func (r *memRoot) RenameNoReplace(oldname, newname string) error {
	return r.rename(oldname, newname, false)
}

func (r *memRoot) rename(oldname, newname string, replace bool) error {
	if r.mount.disk.renameBlocked[oldname] || r.mount.disk.renameBlocked[newname] {
		return errors.New("sharing violation")
	}
	return r.do("rename", oldname, func(dir *node, base string) error {
		n := dir.entries[base]
		if n == nil {
			return fs.ErrNotExist
		}
		if !replace && dir.entries[path.Base(newname)] != nil {
			return fs.ErrExist
		}
		dir.set(entryChange{base: nil, path.Base(newname): n})
		return nil
	})
}

func (r *memRoot) Remove(name string) error {
	return r.do("remove", name, func(dir *node, base string) error {
		if dir.entries[base] == nil {
			return fs.ErrNotExist
		}
		dir.set(entryChange{base: nil})
		return nil
	})
}

func (r *memRoot) SetModTime(name string, t time.Time) error {
	return r.do("settime", name, func(dir *node, base string) error {
		n := dir.entries[base]
		if n == nil {
			return fs.ErrNotExist
		}
		n.time = t
		return nil
	})
}

func (r *memRoot) Sync(name string) error {
	return r.do("syncdir", path.Join(name, "x"), func(dir *node, _ string) error {
		dir.stableEntries, dir.renames = maps.Clone(dir.entries), nil
		return nil
	})
}

func (r *memRoot) Close() error { return nil }

type memHandle struct {
	mount   *mount
	node    *node
	path    string
	appends bool
	offset  int64
}

func (h *memHandle) Write(p []byte) (int, error) {
	at := &h.offset
	if h.appends {
		at = nil
	}
	return h.put(p, at)
}

func (h *memHandle) WriteAt(p []byte, off int64) (int, error) { return h.put(p, &off) }

// put writes at *at and advances it. If at is nil, it appends.
func (h *memHandle) put(p []byte, at *int64) (n int, err error) {
	err = h.mount.call("write", h.path, func(o outcome) error {
		full := false
		n = len(p)
		if o.partial {
			n /= 2
		}
		if room := h.mount.disk.freeBytes; room >= 0 && int64(n) > room {
			n, full = int(room), true
		}
		end := int64(len(h.node.data))
		if at == nil {
			at = &end
		}
		c := change{at: *at, data: slices.Clone(p[:n])}
		h.node.apply(c)
		h.node.changes = append(h.node.changes, c)
		h.node.time = h.mount.disk.now
		*at += int64(n)
		if h.mount.disk.freeBytes >= 0 {
			h.mount.disk.freeBytes -= int64(n)
		}
		if full {
			return syscall.ENOSPC
		}
		return o.err
	})
	return n, err
}

func (h *memHandle) ReadAt(p []byte, off int64) (n int, err error) {
	end := false
	err = h.mount.call("read", h.path, func(outcome) error {
		if off < int64(len(h.node.data)) {
			n = copy(p, h.node.data[off:])
		}
		end = n < len(p)
		return nil
	})
	if err == nil && end {
		err = io.EOF
	}
	return n, err
}

func (h *memHandle) Truncate(size int64) error {
	return h.mount.call("truncate", h.path, func(outcome) error {
		if freed := int64(len(h.node.data)) - size; freed > 0 && h.mount.disk.freeBytes >= 0 {
			h.mount.disk.freeBytes += freed
		}
		c := change{at: size, truncate: true}
		h.node.apply(c)
		h.node.changes = append(h.node.changes, c)
		return nil
	})
}

func (h *memHandle) Sync() error {
	if f := h.mount.onSync; f != nil {
		f(h.path)
	}
	err := h.mount.call("sync", h.path, func(outcome) error {
		for _, c := range h.node.changes {
			h.node.stable = c.applyTo(h.node.stable)
		}
		h.node.changes = nil
		return nil
	})
	if err != nil && !errors.Is(err, errDead) {
		// The kernel marks the pages that it failed to write as clean. They can still be read, but no later sync writes
		// them. Truncations are file system metadata, and stay pending.
		h.mount.disk.mu.Lock()
		h.node.changes = slices.DeleteFunc(h.node.changes, func(c change) bool { return !c.truncate })
		if h.mount.disk.nfs {
			h.node.data = slices.Clone(h.node.stable)
			for _, c := range h.node.changes {
				h.node.apply(c)
			}
		}
		h.mount.disk.mu.Unlock()
	}
	return err
}

func (h *memHandle) Stat() (info filesystem.Info, err error) {
	err = h.mount.call("stat", h.path, func(outcome) error { info = h.mount.disk.info(h.node); return nil })
	return info, err
}

func (h *memHandle) Close() error { return nil }

// SetAccess only creates the file, because the disk has no modes.
func (r *memRoot) SetAccess(name string, _ fs.FileMode, _ filesystem.Owner) error {
	_, err := r.Open(name, os.O_CREATE)
	return err
}
