package collector

import (
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// faultFS is the operating system's file system until failWith is called. Then writes and syncs fail with that error.
type faultFS struct {
	filesystem.FS
	fail     atomic.Pointer[error]
	gate     atomic.Pointer[chan struct{}] // when set, syncs wait until it is closed
	skipSync bool                          // skip fsync, which would only slow most tests down

	checkAppend func(size int) error // if set, it may refuse a Write
}

func newFaultFS() *faultFS { return &faultFS{FS: filesystem.OS{}} }

func (f *faultFS) failWith(err error) { f.fail.Store(&err) }
func (f *faultFS) repair()            { f.fail.Store(nil) }

func (f *faultFS) err() error {
	if p := f.fail.Load(); p != nil {
		return *p
	}
	return nil
}

func (f *faultFS) Open(path string) (filesystem.Root, error) {
	r, err := f.FS.Open(path)
	if err != nil {
		return nil, err
	}
	return &faultRoot{r, f}, nil
}

type faultRoot struct {
	filesystem.Root
	fs *faultFS
}

func (r *faultRoot) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := r.Root.Open(name, flag)
	if err != nil {
		return nil, err
	}
	return &faultHandle{h, r.fs}, nil
}

func (r *faultRoot) Sync(dir string) error {
	if r.fs.skipSync {
		return nil
	}
	return r.Root.Sync(dir)
}

type faultHandle struct {
	filesystem.Handle
	fs *faultFS
}

func (h *faultHandle) Write(p []byte) (int, error) {
	if err := h.fs.err(); err != nil {
		n, _ := h.Handle.Write(p[:len(p)/2]) // a partial write, as on a full disk
		return n, err
	}
	if h.fs.checkAppend != nil {
		if err := h.fs.checkAppend(len(p)); err != nil {
			return 0, err
		}
	}
	return h.Handle.Write(p)
}

func (h *faultHandle) WriteAt(p []byte, off int64) (int, error) {
	if err := h.fs.err(); err != nil {
		return 0, err
	}
	return h.Handle.WriteAt(p, off)
}

func (h *faultHandle) Sync() error {
	if gate := h.fs.gate.Load(); gate != nil {
		<-*gate
	}
	if err := h.fs.err(); err != nil || h.fs.skipSync {
		return err
	}
	return h.Handle.Sync()
}
