package output

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxPollsWithoutWait is how many calls of epoll.next in a row, none of which had to wait, count as a flood.
const maxPollsWithoutWait = 64

// An epoll reports descriptors in the order in which they became readable. Any goroutine may call arm and remove.
//
// It waits in Go's poller, and makes the system calls of each event, none of which blocks, as raw calls. An ordinary call
// wakes the runtime's monitor thread, which at 1,000 lines a second takes a third of the process's CPU time.
type epoll struct {
	fd int

	// Owned by the caller of next.
	attached         *os.File        // a duplicate of fd in Go's poller, or nil
	conn             syscall.RawConn // of attached
	deadline         time.Time       // of attached
	pollsWithoutWait int
	event            [1]unix.EpollEvent
	ready            bool               // the last poll has filled event
	pollOrWait       func(uintptr) bool // for conn.Read; a field, so that a wait allocates nothing
}

func newEpoll() (*epoll, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	_ = unix.SetNonblock(fd, true) // for os.NewFile; attach notices a failure
	e := &epoll{fd: fd}
	e.pollOrWait = func(uintptr) bool {
		if !e.poll() {
			e.pollsWithoutWait = 0
		}
		return e.ready
	}
	e.attach() // after a failure, next tries again
	return e, nil
}

// arm requests one event. Without EPOLLONESHOT a stream that was just read would keep its place in the queue.
func (e *epoll) arm(op, fd int) error {
	event := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT, Fd: int32(fd)}
	_, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_CTL,
		uintptr(e.fd), uintptr(op), uintptr(fd), uintptr(unsafe.Pointer(&event)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

func (e *epoll) remove(fd int) { _ = unix.EpollCtl(e.fd, unix.EPOLL_CTL_DEL, fd, nil) }

// next returns the next readable descriptor. It returns false at the deadline, and may do so earlier. A zero deadline
// means none.
func (e *epoll) next(deadline time.Time) (fd int, ok bool) {
	e.ready = false
	e.pollsWithoutWait++
	if e.pollsWithoutWait > maxPollsWithoutWait {
		e.detach() // each write of a flood would wake Go's poller, even while the reader is busy or pauses
	}
	switch {
	case !deadline.IsZero() && time.Until(deadline) <= 0:
		e.poll()
	case e.attached == nil && e.poll():
	case e.attached != nil || e.attach():
		e.waitInPoller(deadline)
	default:
		e.waitInThread(deadline)
	}
	return int(e.event[0].Fd), e.ready
}

// poll takes an event if there is one.
func (e *epoll) poll() bool {
	n, _, _ := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(e.fd), uintptr(unsafe.Pointer(&e.event)), 1, 0, 0, 0)
	e.ready = n == 1
	return e.ready
}

func (e *epoll) waitInPoller(deadline time.Time) {
	if !deadline.Equal(e.deadline) {
		e.deadline = deadline
		_ = e.attached.SetReadDeadline(deadline) // it has worked in attach
	}
	_ = e.conn.Read(e.pollOrWait) // fails at the deadline
}

func (e *epoll) waitInThread(deadline time.Time) {
	timeout := -1
	if !deadline.IsZero() {
		timeout = max(0, int((time.Until(deadline) + time.Millisecond - 1).Milliseconds()))
	}
	n, _ := unix.EpollWait(e.fd, e.event[:], timeout)
	e.ready = n == 1
}

// attach adds e to Go's poller. It fails if the process has no descriptor left, or the user no epoll watch.
func (e *epoll) attach() bool {
	fd, err := unix.FcntlInt(uintptr(e.fd), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return false
	}
	e.attached = os.NewFile(uintptr(fd), "epoll")
	e.conn, _ = e.attached.SyscallConn() // fails only for nil
	e.deadline = time.Time{}
	e.pollsWithoutWait = 0
	if e.attached.SetReadDeadline(e.deadline) != nil {
		e.detach()
	}
	return e.attached != nil
}

func (e *epoll) detach() {
	if e.attached != nil {
		_ = e.attached.Close()
		e.attached = nil
	}
}

func (e *epoll) close() {
	e.detach()
	_ = unix.Close(e.fd)
}

// readNonblocking is unix.Read as a raw call. fd must be in non-blocking mode.
func readNonblocking(fd int, buf []byte) (int, error) {
	n, _, errno := unix.RawSyscall(unix.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&buf[0])), uintptr(len(buf)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
