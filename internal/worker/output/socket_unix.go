//go:build unix

package output

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
)

// A Python process requests its own pipes by sending one line on a new connection:
//
//	streams PID STDOUT STDERR    the start-up hook
//	records PID STDOUT STDERR    the module
//
// STDOUT and STDERR identify its descriptors 1 and 2, as "device:inode". The reply is one line, with the writing ends of new
// pipes attached (SCM_RIGHTS). The reply to "streams" has a word for each pipe, which lists the descriptors to replace: "1
// 2", or "12" after 2>&1. A descriptor that was redirected elsewhere is not replaced. The reply to "records" is "stdout" if
// that is already the process's own pipe, and "pipe" otherwise. The module repeats the request if we close its stdout.
//
// A Go program that prints copies of its records requests a pipe that is forwarded like STREAM, but not logged. The reply is
// "pipe", or empty if we do not read STREAM.
//
//	unlogged PID STREAM -
//
// A Python process may request a file for its tasks. The reply has no words, and the file attached if there is one.
//
//	tasks PID STDOUT STDERR
//
// When a Python process flushes its handler, it may wait for the records that the relay has gathered. There is no reply; the
// connection is closed when they are written.
//
//	flush PID STDOUT STDERR
//
// The Reader creates the pipes, so that a process never writes to a pipe that the Reader had no descriptor left for. After
// an empty reply, or none, the process keeps its descriptors.

const (
	requestTimeout   = time.Minute
	drainTimeout     = 2 * time.Second
	acceptRetryDelay = 10 * time.Millisecond

	// reservedFDs is the number of descriptors reserved for the publisher's connection and files.
	reservedFDs = 48
)

func (r *Reader) listen(path string) (io.Closer, error) {
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	go func() {
		var grantMu sync.Mutex
		for {
			switch conn, err := l.AcceptUnix(); {
			case err == nil:
				go r.serveConn(conn, &grantMu)
			case errors.Is(err, net.ErrClosed):
				return
			default:
				time.Sleep(acceptRetryDelay)
			}
		}
	}()
	return l, nil
}

// serveConn answers one request. grantMu keeps concurrent requests from counting on the same spare descriptors.
func (r *Reader) serveConn(conn *net.UnixConn, grantMu *sync.Mutex) {
	defer conn.Close()
	stop := awake.AfterFunc(requestTimeout, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()
	var kind, stdoutID, stderrID string
	var pid int
	request := bufio.NewReaderSize(io.LimitReader(conn, 256), 256)
	if _, err := fmt.Fscanln(request, &kind, &pid, &stdoutID, &stderrID); err != nil || pid <= 0 {
		return
	}
	if kind == "flush" {
		r.intake.AwaitGathered()
		return
	}
	r.mu.Lock()
	stdout, stderr := r.byWriteEndID[stdoutID], r.byWriteEndID[stderrID]
	r.mu.Unlock()

	if kind == "streams" && r.options.Tee {
		if !r.waitDrained(stdout) || !r.waitDrained(stderr) {
			stdout, stderr = nil, nil
		}
	}

	grantMu.Lock()
	defer grantMu.Unlock()
	var a pipeReply
	children := r.childTracker.Load()
	switch {
	case kind == "records" && stdout != nil && stdout.pid == pid:
		a.words = []string{"stdout"}
	case !r.hasSpareFDs(kind):
	case kind == "records":
		a.addPipe(r, "pipe", pid, &stream{recordsOnly: true})
	case kind == "tasks" && children != nil:
		if f := (*children).NewTaskFile(pid); f != nil {
			a.pipes = append(a.pipes, f)
		}
	case kind == "unlogged":
		for _, s := range r.currentStreams() {
			if s.WriteEndID == stdoutID || s.TerminalID == stdoutID {
				a.addPipe(r, "pipe", pid, &stream{ReadEnd: s.ReadEnd, forwardOnly: true})
			}
		}
	case kind == "streams" && stdout == stderr:
		a.addPipe(r, "12", pid, stdout)
	case kind == "streams":
		a.addPipe(r, "1", pid, stdout)
		a.addPipe(r, "2", pid, stderr)
	}
	if kind == "records" {
		r.pythonModuleUsed.Store(true)
	}
	a.send(conn)
}

// waitDrained waits until the bytes now pending in s have been read. Otherwise a Python process's new pipe could overtake output
// printed before it started, or be overtaken by output printed after it exits. It reports false after drainTimeout, as when
// forwarding is blocked.
func (r *Reader) waitDrained(s *stream) bool {
	if s == nil {
		return true
	}
	target := s.reads.Load() + 2 // the first read may be in progress already; each empties the pipe
	for limit := awake.NewCountdown(drainTimeout); !limit.Expired(); time.Sleep(floodPause) {
		r.mu.Lock()
		empty := !r.streams[s] || s.unreadBytes() == 0
		r.mu.Unlock()
		if empty || s.reads.Load() >= target {
			return true
		}
	}
	return false
}

// hasSpareFDs reports whether there are descriptors for a request of this kind. The last quarter is for pipes only,
// since a process needs those for its records.
//
// A live Python process takes two descriptors for its pipes, or else shares its parent's. On Linux it takes a third for
// a task file in memory, unless TMPDIR is on ext4, XFS or tmpfs. If that one is refused, its tasks are not tracked.
func (r *Reader) hasSpareFDs(kind string) bool {
	r.mu.Lock()
	used := len(r.streams)
	r.mu.Unlock()
	if children := r.childTracker.Load(); children != nil {
		used += (*children).TaskFileCount()
	}
	if kind == "tasks" {
		used = used * 4 / 3
	}
	var limit syscall.Rlimit
	return syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil || uint64(used+reservedFDs) < uint64(limit.Cur)
}

type pipeReply struct {
	words []string
	pipes []*os.File
}

// addPipe adds a new pipe that substitutes for replaced. It does nothing if replaced is nil.
func (pr *pipeReply) addPipe(r *Reader, word string, pid int, replaced *stream) {
	if replaced == nil {
		return
	}
	ours, theirs, err := os.Pipe()
	if err != nil {
		return
	}
	end := ReadEnd{File: ours, IsStderr: replaced.IsStderr, WriteEndID: fileID(theirs)}
	if r.add(&stream{ReadEnd: end, pid: pid, recordsOnly: replaced.recordsOnly, forwardOnly: replaced.forwardOnly}) != nil {
		_ = theirs.Close()
		return
	}
	pr.words, pr.pipes = append(pr.words, word), append(pr.pipes, theirs)
}

func (pr *pipeReply) send(conn *net.UnixConn) {
	var fds []int
	for _, p := range pr.pipes {
		defer p.Close()
		fds = append(fds, int(p.Fd())) // Fd makes it blocking, as programs expect
	}
	var rights []byte
	if len(fds) > 0 {
		rights = syscall.UnixRights(fds...)
	}
	_, _, _ = conn.WriteMsgUnix([]byte(strings.Join(pr.words, " ")+"\n"), rights, nil)
}
