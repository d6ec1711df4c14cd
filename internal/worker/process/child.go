// Package process runs another program in a process group of its own, reads what it
// prints to the end, and ends with everything that it started.
package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"
)

// linger is how long the output of a child that has gone may be silent while something that it started
// still holds it open. What is left of its process group is then told to end, and killed after as long
// again. As long as it prints, it is read.
const linger = 5 * time.Second

// A Spec says how to start a child and who reads what it prints. The readers run
// in goroutines of their own and return at the end of the stream.
type Spec struct {
	Name   string   // in errors
	Path   string   // of the program
	Args   []string // Args[0] is its name
	Env    []string
	Stdin  *os.File // nil: nothing to read
	Stdout func(io.Reader) error
	Stderr func(io.Reader) error
	// TTY gives the child a terminal, so that it prints each line at once, and in colours. Standard error
	// comes with standard output then.
	TTY bool
}

// A Child is a started process with its process group and its two pipes.
//
//	process --stdout--> reader goroutine
//	        --stderr--> reader goroutine
//	Wait returns when the process has ended AND both streams are read to the end
type Child struct {
	name  string
	Began time.Time
	cmd   *exec.Cmd
	pipes [2]*os.File // our ends; with a terminal the second is nil
	read  sync.WaitGroup
	heard atomic.Int64 // how many bytes were read
	left  bool         // see Left

	linger time.Duration // the constant; tests do not wait for so long

	mu   sync.Mutex
	gone bool    // Wait is over: the process id may be another process's by now
	errs []error // of the readers
}

// Start starts the process. The pipes are our own: exec's Wait would close its
// own ones when the process ends, with lines still in them.
func (s Spec) Start() (*Child, error) {
	c := &Child{name: s.Name, Began: time.Now(), linger: linger}
	c.cmd = &exec.Cmd{Path: s.Path, Args: s.Args, Env: s.Env}
	if s.Stdin != nil {
		c.cmd.Stdin = s.Stdin
	}
	ownGroup(c.cmd)
	var theirs [2]*os.File
	closeAll := func() {
		for i := range theirs {
			_ = theirs[i].Close() // nil is an error that does not matter
			_ = c.pipes[i].Close()
		}
	}
	if s.TTY {
		var err error
		if c.pipes[0], theirs[0], err = terminal(c.cmd); err != nil {
			return nil, fmt.Errorf("start %s with a terminal: %w", s.Name, err)
		}
	} else {
		for i := range theirs {
			r, w, err := os.Pipe()
			if err != nil {
				closeAll()
				return nil, fmt.Errorf("start %s: %w", s.Name, err)
			}
			c.pipes[i], theirs[i] = r, w
		}
		c.cmd.Stdout, c.cmd.Stderr = theirs[0], theirs[1]
	}
	if err := c.cmd.Start(); err != nil {
		closeAll()
		return nil, fmt.Errorf("start %s: %w", s.Name, err)
	}
	for i, reader := range []func(io.Reader) error{s.Stdout, s.Stderr} {
		if c.pipes[i] == nil {
			continue
		}
		_ = theirs[i].Close()
		c.read.Go(func() {
			err := reader(output{c.pipes[i], &c.heard})
			if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
				c.mu.Lock()
				c.errs = append(c.errs, fmt.Errorf("read output of %s: %w", c.name, err))
				c.mu.Unlock()
				// Go on emptying the pipe: a child must not block, or die of
				// SIGPIPE, because its lines could not be logged.
				_, _ = io.Copy(io.Discard, c.pipes[i])
			}
		})
	}
	return c, nil
}

// Wait returns when the child has ended and its output is read.
func (c *Child) Wait() (*os.ProcessState, error) {
	werr := c.cmd.Wait()
	st := c.cmd.ProcessState
	if st == nil {
		st = &os.ProcessState{}
	}
	done := make(chan struct{})
	go func() { c.read.Wait(); close(done) }()

	// A grandchild may hold the pipes. It is read as long as it prints. Then it gets a request to end,
	// then no choice; one that left the group loses its pipes only.
	steps := []func(){
		func() { _ = signalGroup(c.cmd.Process, request) },
		func() { _ = signalGroup(c.cmd.Process, os.Kill) },
		func() {
			for _, p := range c.pipes {
				_ = p.SetReadDeadline(time.Now())
			}
		},
	}
	for heard := c.heard.Load(); len(steps) > 0 && !within(done, c.linger); {
		if now := c.heard.Load(); now != heard && !c.left {
			heard = now
			continue
		}
		c.left = true
		steps[0]()
		steps = steps[1:]
	}
	<-done
	c.mu.Lock()
	c.gone = true
	c.mu.Unlock()
	for _, p := range c.pipes {
		_ = p.Close()
	}

	var exit *exec.ExitError
	if werr != nil && !errors.As(werr, &exit) {
		return st, fmt.Errorf("wait for %s: %w", c.name, werr)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return st, errors.Join(c.errs...)
}

// LeftBehind is what to log when Left.
const LeftBehind = "the command has ended, but processes that it had started held its output and said nothing: they were ended"

// Left reports whether the child had left processes behind that held its output without a word and were
// ended, or cut off. Ask after Wait.
func (c *Child) Left() bool { return c.left }

// An output counts what is read from it, and takes the way in which a terminal ends for its end.
type output struct {
	*os.File
	heard *atomic.Int64
}

func (o output) Read(p []byte) (int, error) {
	n, err := o.File.Read(p)
	o.heard.Add(int64(n))
	if isHangup(err) {
		err = io.EOF
	}
	return n, err
}

func within(done <-chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-done:
		return true
	case <-t.C:
		return false
	}
}

// Signal reaches the child and everything that it started, until Wait is over.
func (c *Child) Signal(sig os.Signal) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone {
		return nil
	}
	return signalGroup(c.cmd.Process, sig)
}
