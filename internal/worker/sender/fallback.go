package sender

import (
	"io"
	"log/slog"

	"github.com/logbraid/logbraid/internal/store/ring"
)

// shouldPrint reports whether undelivered records of the buffer at path still have to go to DrainConfig.Fallback.
func (d *drainer) shouldPrint(path string) bool { return d.cfg.Fallback != nil && !d.printed[path] }

// printPending writes the pending records of a dead process's buffer to DrainConfig.Fallback, once.
func (d *drainer) printPending(path string) {
	if !d.shouldPrint(path) {
		return
	}
	d.printed[path] = printLeftover(path, d.cfg.Fallback, d.cfg.Diagnostics,
		"printing undelivered records, since their buffer will be deleted")
}

// printLeftover writes the pending records of a dead process's buffer to w, after a warning. It reports false if the file cannot
// be opened.
func printLeftover(path string, w io.Writer, log *slog.Logger, warning string) bool {
	r, _, err := ring.OpenLeftover(path)
	if err != nil {
		return false // it is delivered or in use, or a drain reports it
	}
	defer func() { _ = r.Close() }()
	if pending := r.Stats().Pending; pending > 0 {
		log.Warn(warning, "records", pending, "file", path)
	}
	if err := r.WritePending(w); err != nil {
		log.Error("cannot print all undelivered records", "file", path, "error", err)
	}
	return true
}

// printRejected writes a record that was rejected permanently to DrainConfig.Fallback.
func (d *drainer) printRejected(path string, line []byte) {
	if d.shouldPrint(path) {
		_, _ = d.cfg.Fallback.Write(line) // the log counts it as dropped in any case
	}
}
