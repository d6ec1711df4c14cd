package turns

import (
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/base/platform"
)

const (
	// patience is the number of attempts for which a holder may leave the console idle. It may be in a signal handler that
	// waits for this process.
	patience = 2000
	// stoppedWeight is how much an attempt counts if the holder is stopped. After Ctrl-Z, it continues just after this process.
	stoppedWeight = 40
	// lastOffset is beyond any turn.
	lastOffset = 1 << 62
)

var pipes sync.Map // device and inode to *shared

func open(f *os.File, info os.FileInfo) *Console {
	conn, err := f.SyscallConn()
	if err != nil {
		return nil
	}
	stat := info.Sys().(*syscall.Stat_t)
	s, _ := pipes.LoadOrStore([2]any{stat.Dev, stat.Ino}, new(shared))
	return &Console{conn, s.(*shared)}
}

// lock returns without the turn if the file is closed or cannot be locked, or if the program has locked all of it.
func (c *Console) lock() {
	_ = c.conn.Control(func(fd uintptr) {
		var last unix.Flock_t
		for idle := 0; ; time.Sleep(step) {
			c.began = time.Now()
			turn := unix.Flock_t{Type: unix.F_WRLCK, Start: c.floor, Len: max(c.began.UnixNano()-c.floor, 1)}
			if unix.FcntlFlock(fd, unix.F_SETLK, &turn) != unix.EAGAIN {
				return
			}
			holder := unix.Flock_t{Type: unix.F_WRLCK, Start: c.floor}
			if unix.FcntlFlock(fd, unix.F_GETLK, &holder) != nil || holder.Type != unix.F_UNLCK && holder.Len == 0 {
				return
			}
			switch {
			case holder == last && platform.ProcessStopped(int(holder.Pid)):
				idle += stoppedWeight
			case holder == last && hasRoom(fd):
				idle++
			default:
				idle = 0
			}
			last = holder
			if idle > patience {
				c.floor = holder.Start + holder.Len
			}
		}
	})
}

func (c *Console) unlock() {
	_ = c.conn.Control(func(fd uintptr) {
		_ = unix.FcntlFlock(fd, unix.F_SETLK, &unix.Flock_t{Type: unix.F_UNLCK, Len: lastOffset})
	})
}

// hasRoom reports whether a write would not wait for the reader.
func hasRoom(fd uintptr) bool {
	ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
	return ready > 0
}
