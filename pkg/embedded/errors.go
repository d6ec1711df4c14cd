package embedded

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/pkg/record"
)

// ErrInvalidConfig matches, with errors.Is, the error for invalid settings from [Start], [FromEnv],
// [ConfigFromEnv] and [Config.Validate]. That error's text lists them. All of logbraid's packages share this value.
var ErrInvalidConfig = problem.ErrInvalid

// ErrClosed is returned by calls after Close.
var ErrClosed = errors.New("the master is closed")

// errNilMaster is the error of a method that is called on a nil or zero Master, or its panic if it returns no error.
var errNilMaster = errors.New("the *embedded.Master is nil: get one from embedded.FromEnv, or in a test from embedded.Start")

// ErrRunning is returned by Start when another master or a collector has the directory. The error's text names its
// process. It also matches collector.ErrLocked.
var ErrRunning = errors.New("the log directory is in use")

// ErrNoCollector is returned by the methods that need a collector on this machine, when [Main] sends to another server.
// Such a master has no server, collector or log directory of its own. An outage of that server does not change its exit
// code.
var ErrNoCollector = errors.New(
	"this master has no local collector: LOGBRAID_JOIN or LOGBRAID_NATS_URL sends its records to another server")

// UndeliveredError is returned by Close when records could not be delivered. They are still in the workers' buffer
// files, and the next master on the directory delivers them.
//
// Close joins another error for records that a full disk has kept out of the buffer files. It also fails if records are
// still in the stream, where they stay for the next master. Close cannot see a buffer in a worker's memory: that
// worker's own Close reports those records.
type UndeliveredError struct {
	Records uint64                     // total
	Runs    map[record.Identity]uint64 // by run
	Workers map[string]uint64          // by worker
	cause   error
}

func (e *UndeliveredError) Error() string {
	workers := map[string]uint64{}
	for id, n := range e.Runs {
		workers[id.Worker] += n
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(workers)) {
		names = append(names, fmt.Sprintf("%s: %d", name, workers[name]))
	}
	const shown = 8
	if more := len(names) - shown; more > 0 {
		names = append(names[:shown], "and "+english.Count(more, "more worker", "more workers"))
	}
	text := fmt.Sprintf("close master: %s in the buffers (%s)",
		english.Count(e.Records, "record is not delivered and stays", "records are not delivered and stay"), strings.Join(names, ", "))
	if e.cause != nil {
		text += ": " + e.cause.Error()
	}
	return text
}

// Unwrap returns the error of the context that ended the wait.
func (e *UndeliveredError) Unwrap() error { return e.cause }
