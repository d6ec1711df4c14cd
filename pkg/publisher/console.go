package publisher

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/sigpipe"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// console is single-process mode: there is no server, so each record goes to a writer at once.
type console struct {
	trailer []byte
	json    bool
	relayed bool // a supervisor makes a record of each line, in a run of its own
	discard bool // w is io.Discard: nothing is rendered for it
	seq     atomic.Uint64

	mu         sync.Mutex // as in log/slog: w need not be safe for concurrent use
	w          io.Writer
	line, text []byte
}

func newConsole(cfg Config, id record.Identity) *console {
	c := &console{w: cfg.Console, json: cfg.ConsoleJSON, discard: cfg.Console == io.Discard, trailer: wire.AppendTrailer(nil, id)}
	c.relayed = cfg.accessErr != nil && cfg.stderrLogged && cfg.Console == os.Stderr
	// In a program without a log the console is its logger's output, and a closed pipe ends the program as it would with any logger.
	if cfg.NATS.Configured() || cfg.accessErr != nil {
		c.w = sigpipe.Suppress(c.w)
	}
	return c
}

// write makes one Write call per record. It ignores errors, since the console is where they would be reported.
func (c *console) write(body []byte) {
	if c.discard {
		c.seq.Add(1)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.relayed {
		c.seq.Add(1)
		c.line = append(append(c.line[:0], body...), "}\n"...)
		_, _ = c.w.Write(c.line)
		return
	}
	c.line = append(append(c.line[:0], body...), c.trailer...)
	c.line = wire.AppendSeqEnd(c.line, c.seq.Add(1))
	c.printLocked(c.line)
}

// writeUnnumbered writes a record outside the run's sequence, with seq 0.
func (c *console) writeUnnumbered(body []byte) {
	c.writeLine(wire.AppendSeqEnd(slices.Concat(body, c.trailer), 0))
}

// writeLine writes a record that has its identity and seq.
func (c *console) writeLine(line []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.printLocked(line)
}

func (c *console) printLocked(line []byte) {
	if c.json {
		_, _ = c.w.Write(line)
		return
	}
	c.text = record.AppendText(c.text[:0], line, record.TextOptions{Stack: true})
	_, _ = c.w.Write(c.text)
}

func (c *console) count() uint64 { return c.seq.Load() }

// checkAccess returns the error of a process that may not use the files that its supervisor has named: it runs as
// another user. Files that the user has named for a server of their own are no such case, but a wrong setting.
func (c Config) checkAccess() error {
	if !c.stderrLogged && filepath.Base(filepath.Dir(c.NATS.URLFile)) != statefile.DirName {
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

// withStderrFallback returns the configuration with which such a process continues. Its supervisor logs what it prints.
func (c Config) withStderrFallback(reason error) Config {
	c.NATS, c.BufferDir, c.accessErr = Config{}.NATS, "", reason
	return c
}

// logStderrFallback logs why a publisher of withStderrFallback does not publish.
func (r *run) logStderrFallback() {
	switch reason := slog.Any("reason", r.cfg.accessErr); {
	case r.console.relayed:
		r.handle.Logger(wire.OwnLogger).Info("no access to the supervisor's files: records reach the log through standard error", reason)
	case r.cfg.accessErr != nil:
		r.handle.Logger(wire.OwnLogger).Warn("no access to the supervisor's files: records go to this console only", reason)
	}
}

// logConsoleNoticeIfDue precedes the first record of a process that has no server. At the start the notice could be
// false, since Main may still give the process a log.
func (r *run) logConsoleNoticeIfDue() {
	due := &processDefault.consoleNoticeDue
	if !r.cfg.fromEnv || due.Load() == nil {
		return
	}
	if since := due.Swap(nil); since != nil && r.levels.allows(wire.OwnLogger, record.Info) {
		line := encode.GetLine()
		line.Start(*since, record.Info, wire.OwnLogger,
			"no NATS server is configured (LOGBRAID_NATS_URL): records go to this console only")
		line.AddPrefix(r.encodedFields)
		r.handle.acceptWithoutFlush(line)
	}
}
