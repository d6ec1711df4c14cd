// Package relay keeps a command's output flowing into the log when the process that started the command is gone.
//
//	supervisor ─┬─ starts ─> command ── stdout, stderr ─┐
//	            └─ starts ─> relay <────────────────────┘ ─> own publisher and buffer file ─> collector
//
// The relay is this executable, started again (process.go, serve.go). The supervisor stays the command's parent: it passes on
// signals and learns the exit status. See docs/adr for why.
package relay

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// Linger is how long the output of a command that has ended may be silent while a descendant holds it open.
const Linger = 5 * time.Second

// ErrKilled comes from Wait and Close when the relay process has ended before its time.
var ErrKilled = errors.New("the relay of the command's output was killed: output may be missing")

// Options configure a relay. The zero value works.
type Options struct {
	output.Options
	// Publisher, if set, takes the output within this process, and is the caller's to close. Otherwise a relay process
	// makes one from the command's environment.
	Publisher *publisher.Publisher
	// InProcess reads the output in this process, also without Publisher. The build tag logbraid_norelay implies it.
	InProcess bool
	// Diagnostics takes the relay's own messages. Nil: none.
	Diagnostics *slog.Logger
	// TeeTo, with Tee, is where the output is passed on. A nil file means this process's own stream.
	TeeTo output.Tee
	// TeePipes are files of TeeTo that the relay closes when it is done with them, so that their readers see the end.
	TeePipes []*os.File
	// Terminal, with TTY, is shown our end of the command's terminal, which is valid during the call.
	Terminal func(*os.File)
	// Command, if set, has a relay process log under this name that its supervisor went away before the command's end. It is
	// for a command that has no master to log that.
	Command string
}

// A Result says what a relay has published.
type Result struct {
	Run               string
	Logged            uint64 // records; 0 if the relay could not say
	Dropped, Buffered uint64 // of those; Buffered are not acknowledged
	Left              bool   // a descendant holds the output open; it is still being read
	Stalled           bool   // it has waited a whole close timeout in vain, so the caller should not wait again
	HungUp            bool   // the reader of the output that is passed on has closed its pipe
	TeeError          string // why some output was not passed on
}

// A Relay reads the output of one command. The calls are Attach, cmd.Start, Started, cmd.Wait, and then Wait, Leave, or
// Await and Close. They belong to one goroutine at a time.
type Relay struct {
	cmd    *exec.Cmd
	reader reader
	run    string
	theirs []*os.File
}

// A reader is a relay in this process (local) or another (remote).
type reader interface {
	await(ctx context.Context, d time.Duration) output.State
	flush(ctx context.Context, failed bool) (Result, error)
	close(ctx context.Context, failed bool) (Result, error)
	follow(commandNews)
	// release lets it read on to the end of the output, and close by itself.
	release()
}

// Attach starts a relay for cmd, which has not been started. It sets cmd.Stdout and cmd.Stderr where they are nil, and
// replaces cmd.Env by one that has Python's hook and none of our secrets.
func Attach(cmd *exec.Cmd, o Options) (*Relay, error) {
	if o.Diagnostics == nil {
		o.Diagnostics = slog.New(slog.DiscardHandler)
	}
	ends, theirs, err := output.Connect(cmd, o.Options)
	if err != nil {
		return nil, err
	}
	r := &Relay{cmd: cmd, theirs: theirs}
	j := job{Options: o.Options, Ends: ends, Env: cmd.Environ(), Command: o.Command, TeePipes: o.TeePipes}
	if o.Tee {
		j.Tee = output.Tee{Stdout: cmp.Or(o.TeeTo.Stdout, os.Stdout), Stderr: cmp.Or(o.TeeTo.Stderr, os.Stderr)}
	}
	if o.TTY && o.Terminal != nil {
		o.Terminal(ends[0].File)
	}
	var is ready
	if hasProcess && !o.InProcess && o.Publisher == nil && canStartSelf() {
		if r.reader, is, err = startRemote(j, o.Diagnostics); errors.Is(err, errNoProcess) {
			o.Diagnostics.Warn("reading the command's output in this process; capture stops when it exits", "error", err)
			err = nil
		}
	}
	if r.reader == nil && err == nil {
		r.reader, is, err = startLocal(j, o.Publisher, o.Diagnostics)
	}
	if err != nil {
		r.Started()
		j.closeEnds()
		return nil, err
	}
	r.run, cmd.Env = is.Run, is.Env
	return r, nil
}

// Run is the run under which the output is logged.
func (r *Relay) Run() string { return r.run }

// Started closes this process's copies of the command's output. Call it after cmd.Start, also after one that failed.
func (r *Relay) Started() {
	for _, f := range r.theirs {
		_ = f.Close()
	}
	r.theirs = nil
	if r.reader != nil && r.cmd.Process != nil {
		r.reader.follow(commandNews{PID: r.cmd.Process.Pid, Supervised: true})
	}
}

// Await waits up to d for the output to end.
func (r *Relay) Await(ctx context.Context, d time.Duration) output.State {
	return r.reader.await(ctx, d)
}

// Close stops reading, and waits until what was read is delivered or safe in the buffer file, or ctx ends.
func (r *Relay) Close(ctx context.Context) (Result, error) {
	result, err := r.reader.close(ctx, r.failed())
	result.Run = r.run
	return result, err
}

func (r *Relay) failed() bool { return r.cmd.ProcessState.ExitCode() > 0 }

// moment is how long Leave waits for helpers that end with their parent, such as Python's resource tracker.
const moment = 100 * time.Millisecond

// Leave returns as a shell would: when what was printed until the command's end is passed on and published. The output
// of descendants that live on is read until they close it.
func (r *Relay) Leave(ctx context.Context) (Result, error) {
	if r.Await(ctx, moment) == output.Ended {
		return r.Close(ctx)
	}
	result, err := r.reader.flush(ctx, r.failed())
	if err != nil || r.Await(ctx, moment) == output.Ended {
		return r.Close(ctx)
	}
	if process, ok := r.reader.(*remote); ok {
		process.left.Store(true)
	}
	r.reader.release()
	result.Left = true
	return result, nil
}

// Wait is Close at the end of the output. It does not wait beyond linger for descendants that hold the output open, and
// leaves them alone.
func (r *Relay) Wait(linger time.Duration) (Result, error) {
	if r.Await(context.Background(), linger) == output.Ended {
		return r.Close(context.Background())
	}
	r.reader.release()
	return Result{Run: r.run, Left: true}, nil
}
