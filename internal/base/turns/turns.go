// Package turns keeps processes that share a console from tearing each other's records. Linux writes to a file or terminal
// in one piece, but keeps only 4 KiB of a write to a pipe whole. Other systems cannot lock a pipe, and take no turns.
//
// A turn is a POSIX record lock on the pipe itself, so it needs no file, and the kernel frees it when its holder dies. The
// offsets of the lock are times in Unix nanoseconds: it reaches from the process's floor, at first 0, to the start of the
// turn. So any two turns overlap. To pass a holder that is stuck, a process raises its floor to the end of that lock.
// The turns of the remaining processes still overlap.
//
// python/logbraid/_transport/_console_turn.py takes the same turns.
package turns

import (
	"io"
	"os"
	"sync"
	"syscall"
	"time"
)

// step is the pause between two attempts. A blocking lock would be faster, but cannot give up.
const step = time.Millisecond

// A Console is a pipe or socket that other processes may write to. A nil Console takes no turns.
type Console struct {
	conn syscall.RawConn
	*shared
}

// shared is common to the Consoles of one pipe, since a record lock belongs to the whole process.
type shared struct {
	mu    sync.Mutex // held from Take to Release
	floor int64
	began time.Time
}

// Of returns the Console that w writes to, or nil if w needs no turns.
func Of(w io.Writer) *Console {
	f, ok := w.(*os.File)
	if !ok {
		return nil
	}
	info, err := f.Stat()
	if err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return nil
	}
	return open(f, info)
}

// Take waits until no other process has the turn, however slow the console's reader is. It passes a holder that is stopped, or
// that leaves the console idle for two seconds. Call Release after the write.
func (c *Console) Take() {
	if c != nil {
		c.mu.Lock()
		c.lock()
	}
}

// Release ends the turn.
func (c *Console) Release() {
	if c == nil {
		return
	}
	defer c.mu.Unlock()
	c.unlock()
	if time.Since(c.began) > step { // the reader is slow, and this process would always be the next
		time.Sleep(step)
	}
}
