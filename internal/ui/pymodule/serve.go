package pymodule

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/base/version"
	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/wrap/host"
	"github.com/logbraid/logbraid/internal/wrap/job"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// Standard input is the lifeline, a pipe that the script and the children that it forks hold open. The command ends when
// that and all pipes for records are closed. The script writes requests of one byte there, and reads replies as lines
// on standard error:
//
//	     ready DIR   at the start; DIR is the relay's directory
//	f    done f      the files have what was logged so far
//	e    done e      the same, when the script is exiting
//	x    done x      the same, when it is exiting because of an uncaught exception
//	i    done i      the same, when that exception is a KeyboardInterrupt
//	l    done l      the same, when the script has closed its pipes. Without other processes the command ends instead
//
// Any other line is a message for the user. A script that closes the lifeline without one of the last four has died,
// unless it [outlivesLifeline].
const (
	exitRequests     = "exil"
	uncaughtRequest  = 'x'
	interruptRequest = 'i'
	leaveRequest     = 'l'
)

// How a script has ended, after uncaughtRequest and interruptRequest.
var uncaught, interrupted = slog.String("error", "uncaught exception"), slog.String("error", "interrupted")

// scriptVariable describes the script, as JSON. It is no flag, since arguments may hold secrets and older versions would refuse it.
const scriptVariable = "_LOGBRAID_SCRIPT"

// scriptFromEnv is the job of the script that has started this process. It reports false for an older module, which does not
// say when it exits.
func scriptFromEnv() (script job.Job, ok bool) {
	script = job.Job{Began: time.Now()}
	var described struct {
		Args []string
		Dir  string
		PID  int
	}
	ok = json.Unmarshal([]byte(os.Getenv(scriptVariable)), &described) == nil
	script.Args, script.Dir, script.PID = described.Args, described.Dir, described.PID
	if !ok {
		script.Name, script.PID = "python", os.Getpid()
	}
	return script, ok
}

const (
	startTimeout = time.Minute

	// leaveWait is how long it may take to see that the last pipe is closed.
	leaveWait = 50 * time.Millisecond

	// maxMessages between two replies fit into the pipe, which the script reads only while it waits for one.
	maxMessages, maxMessageBytes = 16, 1000
)

// serveCommand is setup_logging: the relay of one job, and unless it sends elsewhere the master of the directory or a share in it.
func serveCommand() *cobra.Command {
	c := &cobra.Command{Use: "serve", Short: "Write the log of a Python program", Args: cli.NoArgs}
	fs := c.Flags()
	cli.AddSettings(fs, new(embedded.Config))
	script := fs.String("script", "python", "the default of --app")
	console := fs.UintSlice("console", nil, "the descriptors of the program's stdout and stderr")
	elsewhere := fs.Bool("send", false, "send to the server that the environment names, and write no directory")
	detach := fs.Bool("detach", false, "on Windows, go on in another process")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if *detach {
			return startAgain(*console)
		}
		relay.Detach()
		out := &replies{to: c.ErrOrStderr()}
		if *elsewhere {
			return send(c.Context(), *script, bytesOf(c.InOrStdin()), out)
		}
		cfg := embedded.Config{App: *script}
		loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &cfg)
		if err := loaded.Check(cfg.Validate()); err != nil {
			return &cli.Exit{Code: cli.Usage, Err: err}
		}
		_ = os.Unsetenv("LOGBRAID_HANDLERS") // the script's handlers= are not for an alert command
		cfg.Share, cfg.HTTPAuth, cfg.NoEnvWarning, cfg.NoColor = true, true, true, os.Getenv("NO_COLOR") != ""
		cfg.Version, cfg.Diagnostics = version.Get().Version, slog.New(sentences{slog.LevelWarn, out.say})
		cfg.ConsoleOut, cfg.ConsoleErr = io.Discard, io.Discard // the program has its own console handlers
		if fds := *console; len(fds) == 2 {
			cfg.ConsoleOut, cfg.ConsoleErr = os.NewFile(uintptr(fds[0]), "stdout"), os.NewFile(uintptr(fds[1]), "stderr")
		}
		return serve(c.Context(), cfg, bytesOf(c.InOrStdin()), out)
	}
	return c
}

func serve(ctx context.Context, cfg embedded.Config, requests <-chan byte, out *replies) (err error) {
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	script, announcesExit := scriptFromEnv()
	master, err := embedded.Start(job.NewContext(starting, script), cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, master.Close(ctx)) }()
	// The relay warns when the directory changes hands, which is over by the time the script reads of it.
	module, err := relay.ServeModule(append(os.Environ(), master.WorkerEnv("w1")...), slog.New(sentences{slog.LevelError, out.say}))
	if err != nil {
		return err
	}
	if notice := destination.NoticeFromEnv(cfg.Dir); notice != "" {
		out.say(notice)
	}
	patience := cmp.Or(max(cfg.CloseTimeout, 0), embedded.DefaultCloseTimeout)
	return scriptRelay{module: module, ending: host.Of(master), pid: script.PID, announcesExit: announcesExit, patience: patience}.run(ctx, requests, out)
}

// A scriptEndReporter is told how the script ends. The methods are those of [host.Master].
type scriptEndReporter interface {
	Ends(at time.Time, how ...slog.Attr)
	Died(how ...slog.Attr)
	Stalled()
}

// A scriptRelay is a relay that has started, wherever its records go.
type scriptRelay struct {
	module        *relay.Module
	ending        scriptEndReporter
	pid           int           // of the script
	announcesExit bool          // see scriptFromEnv
	patience      time.Duration // how long a flush waits without an acknowledgement
}

// run answers the script's requests, and closes the relay after the last process of the job.
func (r scriptRelay) run(ctx context.Context, requests <-chan byte, out *replies) error {
	module := r.module
	module.Follow(r.pid)
	out.reply("ready " + module.Dir())
	var exited time.Time // when the script said that it exits
	stalled := false     // since then, a flush has waited in vain
	flush := func(request byte) {
		patience := r.patience
		if stalled {
			patience = leaveWait
		}
		if err := module.Flush(ctx, patience); err != nil {
			out.say(err.Error())
			stalled = !exited.IsZero()
		}
		out.reply("done " + string(request))
	}
	finished := false
	for request := range requests {
		if exited.IsZero() && strings.ContainsRune(exitRequests, rune(request)) {
			exited = time.Now()
		}
		switch request {
		case uncaughtRequest:
			r.ending.Ends(exited, uncaught)
		case interruptRequest:
			r.ending.Ends(exited, interrupted)
		}
		if request != leaveRequest {
			flush(request)
			continue
		}
		select {
		case <-requests: // its end: nobody else sends requests
			finished = module.Finish(ctx, leaveWait)
		case <-time.After(leaveWait):
		}
		if !finished {
			flush(request)
		}
	}
	closing := ctx
	switch {
	case finished: // the script was the last process, and waits
		r.ending.Ends(exited)
		if stalled {
			var cancel context.CancelFunc
			closing, cancel = context.WithTimeout(ctx, leaveWait)
			defer cancel()
		}
	case exited.IsZero() && r.announcesExit:
		closed := time.Now()
		if outlivesLifeline(r.pid, module.Dir()) {
			r.ending.Ends(closed)
		} else {
			r.ending.Died(module.Died(r.pid)...)
		}
	}
	for !finished {
		finished = module.Finish(ctx, time.Hour)
	}
	result, err := module.Close(closing)
	if result.Stalled {
		r.ending.Stalled()
	}
	if result.Dropped > 0 {
		out.say(fmt.Sprintf("%d records were dropped: the buffer was full", result.Dropped))
	}
	return err
}

// replies writes to the script. It is for concurrent use.
type replies struct {
	mu   sync.Mutex
	to   io.Writer
	said int // messages since the last reply
}

func (r *replies) say(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.said++
	if r.said <= maxMessages {
		fmt.Fprintln(r.to, shorten(text))
	}
}

func shorten(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxMessageBytes)], "")
}

func (r *replies) reply(line string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.said = 0
	fmt.Fprintln(r.to, line)
}
