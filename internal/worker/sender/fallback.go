package sender

import "github.com/logbraid/logbraid/internal/store/ring"

// shouldPrint reports whether undelivered records of the buffer at path still have to go to DrainConfig.Fallback.
func (d *drainer) shouldPrint(path string) bool { return d.cfg.Fallback != nil && !d.printed[path] }

// printPending writes the pending records of a dead process's buffer to DrainConfig.Fallback, once.
func (d *drainer) printPending(path string) {
	if !d.shouldPrint(path) {
		return
	}
	r, _, err := ring.OpenLeftover(path)
	if err != nil {
		return // it is delivered or in use, or the drain reports it
	}
	defer func() { _ = r.Close() }()
	d.printed[path] = true
	pending := r.Stats().Pending
	if pending == 0 {
		return
	}
	d.cfg.Diagnostics.Warn("printing undelivered records, since their buffer will be deleted", "records", pending, "file", path)
	if err := r.WritePending(d.cfg.Fallback); err != nil {
		d.cfg.Diagnostics.Error("cannot print all undelivered records", "file", path, "error", err)
	}
}

// printRejected writes a record that was rejected permanently to DrainConfig.Fallback.
func (d *drainer) printRejected(path string, line []byte) {
	if d.shouldPrint(path) {
		_, _ = d.cfg.Fallback.Write(line) // the log counts it as dropped in any case
	}
}
