package embedded

import (
	"fmt"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/worker/sender"
)

// RunningError is the error of Start that identifies the holder of the directory.
//
// Deprecated: Use errors.Is with [ErrRunning]; the text names the process.
type RunningError struct {
	Dir     string
	PID     int       // 0: not known
	Since   time.Time // zero: not known
	Command string    // always empty

	cause error
}

func runningError(dir string, locked error) error {
	e := &RunningError{Dir: dir, cause: locked}
	if holder := regexp.MustCompile(`process (\d+)(?:.*? since (\S+Z))?`).FindStringSubmatch(locked.Error()); holder != nil {
		e.PID, _ = strconv.Atoi(holder[1])
		e.Since, _ = time.Parse(time.RFC3339, holder[2])
	}
	return e
}

func (e *RunningError) Error() string { return fmt.Sprintf("%v: %v", ErrRunning, e.cause) }

// Is makes errors.Is(err, ErrRunning) true.
func (e *RunningError) Is(target error) bool { return target == ErrRunning }

// Unwrap returns the lock's own error.
func (e *RunningError) Unwrap() error { return e.cause }

// Deprecated: Read the log, which has a record of each death, with the field recovered.
type OrphanStats struct {
	Buffers uint64 // buffer files delivered and removed
	Records uint64 // records in them that were not acknowledged yet
	Crashes uint64 // crash outputs of the Go runtime
	Damaged uint64 // buffer files that were damaged
	Deaths  uint64 // records of a worker's death
}

// orphanCounters keeps the OrphanStats of a master.
type orphanCounters struct{ buffers, records, crashes, damaged, deaths atomic.Uint64 }

func (o *orphanCounters) add(report sender.Report) {
	o.buffers.Add(uint64(len(report.Runs)))
	o.damaged.Add(uint64(len(report.Unreadable)))
	for _, run := range report.Runs {
		o.records.Add(run.Sent)
		if run.Crash != "" {
			o.crashes.Add(1)
		}
		if run.Damage != "" {
			o.damaged.Add(1)
		}
	}
}

func (o *orphanCounters) stats() OrphanStats {
	return OrphanStats{o.buffers.Load(), o.records.Load(), o.crashes.Load(), o.damaged.Load(), o.deaths.Load()}
}
