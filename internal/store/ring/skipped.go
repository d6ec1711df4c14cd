package ring

import (
	"fmt"

	"github.com/logbraid/logbraid/internal/base/english"
)

// A leftover may hold records that the log has skipped and will not take any more. Its files then stay, under their names, so
// that they can still be drained into another log.

// A SkippedError is the Err of such a file. It wraps ErrQuarantined, since the file no longer awaits a drainer.
type SkippedError struct {
	Path    string
	Records uint64
}

func (e *SkippedError) Error() string {
	return fmt.Sprintf("%s is kept, since it has %s that the log has skipped: drain it into a new log, or delete it",
		e.Path, english.Count(e.Records, "record", "records"))
}

// Unwrap returns ErrQuarantined.
func (e *SkippedError) Unwrap() error { return ErrQuarantined }

// AddSkipped counts n records of a leftover that the log has skipped. Call it before they are released. From then on, releasing
// records no longer changes or deletes a file.
func (r *Ring) AddSkipped(n uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.skippedCount += n
}

// SkippedCount returns the sum of AddSkipped.
func (r *Ring) SkippedCount() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.skippedCount
}

// MarkSkipped stores SkippedCount in the file of a leftover, so that List gives it a [*SkippedError].
func (r *Ring) MarkSkipped() error { return r.storeCounter(counterSkipped, r.SkippedCount()) }
