package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/publisher"
)

const (
	// SamePress is how soon a second signal still counts as the first: a terminal sends Ctrl-C to a whole process
	// group, whose leader may pass it on.
	SamePress = 300 * time.Millisecond

	// quitTimeout is what is left for delivery when quitting at once.
	quitTimeout = time.Second
)

// A Command is a program to be wrapped, and how.
type Command struct {
	Args []string // Args[0] is the program, which Start looks up
	Env  []string
	output.Options
	SignalGroup bool // every signal goes to its process group
	NoLogStdout bool // it inherits our stdout
	Guest       bool // the rules are those of "logbraid run": a single copy is in the foreground
	Nested      bool // its records go to the log of a wrapper around us, so streams which that one reads are left to it
}

// A Supervisor runs copies of a command. The calls are New, Start for each copy, and Run, by one goroutine.
type Supervisor struct {
	// Signal is the first that asked to end, and Quit whether the supervisor then quit at once. Read them after Run.
	Signal os.Signal
	Quit   bool
	// Ready, if set, is called by Start with the run of the output, before there is any.
	Ready func(run string)

	masterless bool // no master would log a kill of this process
	command    Command
	log        *slog.Logger
	say        func(string)
	signals    *signals
	children   []*Child
	front      *front                  // nil: no copy is in the foreground
	first      map[os.Signal]time.Time // when each signal that asks to end came first
}

// New catches this process's signals for good: one more behind the end must not turn the command's exit code into a
// death. say shows the user a line.
func New(command Command, log *slog.Logger, say func(string)) *Supervisor {
	return &Supervisor{command: command, log: log, say: say, signals: catchSignals(), first: map[os.Signal]time.Time{}}
}

// Start starts a copy with further variables. Its output goes to pub, or with nil to a relay process. A copy that is alone
// gets our input, sockets and watchdog. The error has an [*exec.Error] if the program is not found or not executable.
func (s *Supervisor) Start(env []string, pub *publisher.Publisher, alone bool) (*Child, error) {
	path, err := s.command.Find()
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{Path: path, Args: s.command.Args, Env: slices.Concat(s.command.Env, env)}
	o := relay.Options{Options: s.command.Options, Publisher: pub, Diagnostics: s.log}
	if s.masterless {
		o.Command = s.command.Args[0]
	}
	nested := s.command.Nested && !o.TTY
	if s.command.NoLogStdout || nested && relay.Reads(cmd.Env, os.Stdout) {
		cmd.Stdout = os.Stdout
	}
	if nested && relay.Reads(cmd.Env, os.Stderr) {
		cmd.Stderr = os.Stderr
	}
	if s.command.Guest && alone && !s.command.SignalGroup {
		s.front = new(front)
		s.front.prepare(cmd, &o)
	} else {
		ownGroup(cmd)
		// A terminal is not given away: the command is not in its foreground process group.
		if alone && !term.IsTerminal(int(os.Stdin.Fd())) {
			cmd.Stdin = os.Stdin
		}
	}
	if s.command.Guest && o.TTY && o.Terminal == nil {
		o.TTY, o.OutputTTY = false, true
	}
	launch := startGroup
	if alone {
		launch = startSingle
	}
	c, err := start(cmd, o, launch, func(run string) {
		s.front.ready(s.signals)
		if s.Ready != nil {
			s.Ready(run)
		}
	})
	if err != nil {
		s.front.close()
		s.front = nil
		return nil, err
	}
	c.foreground = s.front != nil
	s.front.started(cmd.Process)
	s.children = append(s.children, c)
	return c, nil
}

// Kill ends all copies and their process groups. Run still has to follow.
func (s *Supervisor) Kill() { s.forward(os.Kill, true) }

// Run passes on signals until every copy has ended and deliver has returned, and returns deliver's error. ended is
// called for each copy with its index, one call at a time. The end of ctx quits at once, which deliver sees by the end
// of its own context.
func (s *Supervisor) Run(ctx context.Context, ended func(int, ChildEnd), deliver func(context.Context) error) error {
	s.signals.catchIgnored(s.front != nil)
	defer s.watchChildren()()
	defer s.front.close()
	patience, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	delivered := make(chan error, 1)
	go func() {
		s.waitAll(patience, ended)
		last, cancel := relay.LastChance(patience)
		defer cancel()
		delivered <- deliver(last)
	}()
	for cancelled := ctx.Done(); ; {
		quit := true
		select {
		case err := <-delivered:
			return err
		case <-cancelled:
			cancelled = nil
		case sig := <-s.signals.c:
			quit = s.handle(sig, time.Now())
		}
		if quit && !s.Quit {
			s.Quit = true
			s.say("quitting at once; records that are not in the log yet stay buffered for the next start")
			s.Kill()
			time.AfterFunc(quitTimeout, abandon)
		}
	}
}

func (s *Supervisor) waitAll(ctx context.Context, ended func(int, ChildEnd)) {
	var all sync.WaitGroup
	var mu sync.Mutex
	for i, c := range s.children {
		all.Go(func() {
			e := c.wait(ctx)
			s.front.restoreTerminal()
			mu.Lock()
			defer mu.Unlock()
			ended(i, e)
		})
	}
	all.Wait()
}

// handle passes on a signal, or reports that it is time to quit at once. That takes a second Ctrl-C, or a request to
// end when only delivery is left. What a repeated TERM or QUIT means is the command's business, unless SignalGroup.
func (s *Supervisor) handle(sig os.Signal, now time.Time) (quit bool) {
	if s.front != nil {
		return s.handleInFront(sig, now)
	}
	if s.signals.asksToEnd(sig) {
		first, again := s.first[sig]
		quits := sig == os.Interrupt || s.command.SignalGroup
		running := slices.ContainsFunc(s.children, (*Child).running)
		if s.Signal == nil {
			s.Signal = sig
		}
		switch {
		case again && now.Sub(first) < SamePress && (quits || !running):
			return false
		case again && quits, !running:
			return true
		case !again:
			s.first[sig] = now
			hint := ""
			if quits {
				hint = " (again: quit at once)"
			}
			s.say(fmt.Sprintf("%s: waiting for the workers and their records%s", SignalName(sig), hint))
		}
	}
	s.forward(sig, s.command.SignalGroup || forGroup(sig))
	suspendOn(sig)
	return false
}

func (s *Supervisor) forward(sig os.Signal, group bool) {
	for _, c := range s.children {
		c.noteStop(sig)
		if err := c.signal(sig, group); err != nil {
			s.log.Error("forward signal", "pid", c.Cmd.Process.Pid, "signal", SignalName(sig), "error", err)
		}
	}
}
