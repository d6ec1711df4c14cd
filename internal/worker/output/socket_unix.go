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
	"syscall"
	"time"
)

// A Python process asks for pipes of its own with one line on a connection of its own:
//
//	streams PID STDOUT STDERR    the start-up hook
//	records PID STDOUT STDERR    the module
//
// STDOUT and STDERR say what its descriptors 1 and 2 are, as "device:inode". The answer is one line, with the writing
// ends of new pipes attached (SCM_RIGHTS). To "streams" it has a word for each pipe, the descriptors that it is to
// replace: "1 2", or "12" after 2>&1. What was redirected away from us is not replaced. To "records" it is "stdout" if
// that is the process's own pipe already, else "pipe".
//
// A Go program that prints copies of its records asks for a pipe that is passed on in place of STREAM, and not logged.
// The answer is "pipe", or empty if we do not read STREAM.
//
//	unlogged PID STREAM -
//
// We make the pipes, so that a process never writes to one that we had no descriptor left for. After an empty answer or
// none it keeps what it has.

const (
	requestTimeout = time.Minute
	drainTimeout   = 2 * time.Second
	acceptRetry    = 10 * time.Millisecond

	// spareFiles are descriptors that pipes leave for the publisher's connection and files.
	spareFiles = 48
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
		for {
			switch conn, err := l.AcceptUnix(); {
			case err == nil:
				go r.answer(conn)
			case errors.Is(err, net.ErrClosed):
				return
			default:
				time.Sleep(acceptRetry)
			}
		}
	}()
	return l, nil
}

func (r *Reader) answer(conn *net.UnixConn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	var what, stdoutID, stderrID string
	var pid int
	request := bufio.NewReaderSize(io.LimitReader(conn, 256), 256)
	if _, err := fmt.Fscanln(request, &what, &pid, &stdoutID, &stderrID); err != nil || pid <= 0 {
		return
	}
	r.mu.Lock()
	stdout, stderr, open := r.writers[stdoutID], r.writers[stderrID], len(r.streams)
	r.mu.Unlock()

	if what == "streams" && r.options.Tee && !(r.drained(stdout) && r.drained(stderr)) {
		stdout, stderr = nil, nil
	}

	var a answer
	switch {
	case what == "records" && stdout != nil && stdout.pid == pid:
		a.words = []string{"stdout"}
	case !filesLeft(open):
	case what == "records":
		a.offer(r, "pipe", pid, &stream{records: true})
	case what == "unlogged":
		for _, s := range r.open() {
			if s.Writer == stdoutID || s.Terminal == stdoutID {
				a.offer(r, "pipe", pid, &stream{ReadEnd: s.ReadEnd, unlogged: true})
			}
		}
	case what == "streams" && stdout == stderr:
		a.offer(r, "12", pid, stdout)
	case what == "streams":
		a.offer(r, "1", pid, stdout)
		a.offer(r, "2", pid, stderr)
	}
	if what == "records" {
		r.module.Store(true)
	}
	a.send(conn)
}

// drained waits until what s holds now has been read. Otherwise the new pipe of a Python process could overtake what was
// printed before it started, or be overtaken by what follows its end. It gives up while nobody takes the output.
func (r *Reader) drained(s *stream) bool {
	if s == nil {
		return true
	}
	enough := s.reads.Load() + 2 // the first may be under way; each empties the pipe
	for began := time.Now(); time.Since(began) < drainTimeout; time.Sleep(nap) {
		r.mu.Lock()
		empty := !r.streams[s] || s.pending() == 0
		r.mu.Unlock()
		if empty || s.reads.Load() >= enough {
			return true
		}
	}
	return false
}

func filesLeft(streams int) bool {
	var limit syscall.Rlimit
	return syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil || uint64(streams+spareFiles) < uint64(limit.Cur)
}

type answer struct {
	words []string
	pipes []*os.File
}

// offer adds a pipe that takes the place of a stream, if there is one.
func (a *answer) offer(r *Reader, word string, pid int, replaced *stream) {
	if replaced == nil {
		return
	}
	ours, theirs, err := os.Pipe()
	if err != nil {
		return
	}
	end := ReadEnd{File: ours, Stderr: replaced.Stderr, Writer: identity(theirs)}
	if r.add(&stream{ReadEnd: end, pid: pid, records: replaced.records, unlogged: replaced.unlogged}) != nil {
		_ = theirs.Close()
		return
	}
	a.words, a.pipes = append(a.words, word), append(a.pipes, theirs)
}

func (a *answer) send(conn *net.UnixConn) {
	var fds []int
	for _, p := range a.pipes {
		defer p.Close()
		fds = append(fds, int(p.Fd())) // Fd makes it blocking, as programs expect
	}
	var rights []byte
	if len(fds) > 0 {
		rights = syscall.UnixRights(fds...)
	}
	_, _, _ = conn.WriteMsgUnix([]byte(strings.Join(a.words, " ")+"\n"), rights, nil)
}
