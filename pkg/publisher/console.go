package publisher

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/sigpipe"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/turns"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/console"
	"github.com/logbraid/logbraid/pkg/record"
)

// newConsole returns the writer of single-process mode, in which there is no server, and of the records that cannot be delivered.
func (r *run) newConsole() *console.Writer {
	out := r.cfg.Console
	options := console.Options{JSON: r.cfg.ConsoleJSON, Relayed: r.isConsoleRelayed()}
	// In a program without a log the console is its logger's output. As with any logger, a closed pipe ends the program,
	// and a line takes no turn, which would almost double its cost.
	if out != io.Discard && (r.cfg.NATS.Configured() || r.inherited.accessErr != nil) {
		options.Turns = turns.Of(out)
		out = sigpipe.Suppress(out)
	}
	return console.New(out, r.id, options)
}

// isConsoleRelayed reports whether the records reach a supervisor's log through standard error.
func (r *run) isConsoleRelayed() bool {
	return r.inherited.accessErr != nil && r.inherited.stderrLogged && r.cfg.Console == os.Stderr
}

// checkAccess returns the error of a process that may not use the files that its supervisor has named: it runs as
// another user. Files that the user has named for a server of their own are no such case, but a wrong setting.
func (c Config) checkAccess(stderrLogged bool) error {
	if !stderrLogged && filepath.Base(filepath.Dir(c.NATS.URLFile)) != statefile.DirName {
		return nil
	}
	for _, path := range []string{c.NATS.URLFile, c.NATS.TokenFile, c.NATS.JoinFile, c.NATS.PasswordFile, c.BufferDir} {
		if path == "" {
			continue
		}
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrPermission) {
			return err
		}
		_ = f.Close()
	}
	return nil
}

// logStderrFallback logs why such a process does not publish.
func (r *run) logStderrFallback() {
	switch reason := slog.Any("reason", r.inherited.accessErr); {
	case r.isConsoleRelayed():
		r.handle.Logger(wire.OwnLogger).Info("no access to the supervisor's files: records reach the log through standard error", reason)
	case r.inherited.accessErr != nil:
		r.handle.Logger(wire.OwnLogger).Warn("no access to the supervisor's files: records go to this console only", reason)
	}
}

// logConsoleNoticeIfDue precedes the first record of a process that has no server. At the start the notice could be
// false, since Main may still give the process a log.
func (r *run) logConsoleNoticeIfDue() {
	due := &processDefault.consoleNoticeDue
	if !r.fromEnv || due.Load() == nil {
		return
	}
	if since := due.Swap(nil); since != nil && r.levels.Allows(wire.OwnLogger, record.Info) {
		line := encode.GetLine()
		line.Start(*since, record.Info, wire.OwnLogger,
			"no NATS server is configured (LOGBRAID_NATS_URL): records go to this console only")
		line.AddPrefix(r.encodedFields)
		r.handle.acceptWithoutFlush(line)
	}
}
