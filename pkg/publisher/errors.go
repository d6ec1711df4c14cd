package publisher

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/supervision"
)

// ErrInvalidConfig matches, with errors.Is, the error for invalid settings from [New], [FromEnv],
// [ConfigFromEnv] and [Config.Validate]. That error's text lists them. All of logbraid's packages share this value.
var ErrInvalidConfig = problem.ErrInvalid

// ErrClosed is returned by calls after Close, such as [Publisher.Flush].
var ErrClosed = errors.New("publisher is closed")

// UnackedError is returned by Flush and Close when not every record was acknowledged. It wraps the context's error if
// that ended the wait. Its text also says why the connection fails, such as a refused password.
type UnackedError struct {
	// Records is how many of the records that the call waited for were not acknowledged. They may still have arrived.
	Records uint64
	// Rejected is how many records of this run the collector has rejected permanently. The log has only their count;
	// see also [Publisher.Stats].
	Rejected uint64
	// Dropped is how many records of this run were dropped, usually because the buffer was full. Only Close sets it.
	Dropped uint64
	// Lost is how many records of this run could not be sent, because another program truncated or damaged their buffer
	// file. The log reports them as lost.
	Lost uint64
	// Kept is the buffer file that still holds the Records, for the next publisher that starts in
	// its directory. Empty: they are in memory, and Close has written them to Config.Console. Close also does that if
	// the file is on an overlay or a tmpfs, which may be deleted with the container.
	Kept string

	cause         error
	connectionErr error // not wrapped: a dial that timed out would match context.DeadlineExceeded
}

func (e *UnackedError) Error() string {
	s := fmt.Sprintf("deliver records: %d not acknowledged, %d rejected by the collector", e.Records, e.Rejected)
	if e.Dropped > 0 {
		s += fmt.Sprintf(", %d dropped", e.Dropped)
	}
	if e.Lost > 0 {
		s += fmt.Sprintf(", %d lost from a damaged buffer file", e.Lost)
	}
	if e.Kept != "" {
		s += ", kept in " + e.Kept
	}
	if e.cause != nil {
		s += ": " + e.cause.Error()
	}
	if e.connectionErr != nil {
		s += "; " + e.connectionErr.Error()
	}
	return s
}

// Unwrap returns the error of the context that ended the wait.
func (e *UnackedError) Unwrap() error { return e.cause }

// unackedError returns the result of a wait that has ended with records left, or nil if nothing is missing.
func (r *run) unackedError(left, dropped uint64, cause error) error {
	err := &UnackedError{Records: left, Dropped: dropped, Rejected: r.ring.RejectedCount(), Lost: r.ring.LostCount()}
	switch {
	case left > 0:
		lost := min(left, r.ring.LostHeldCount())
		err.Records -= lost
		err.Lost += lost
		err.cause = cause
		err.connectionErr = r.connectionError()
		if err.Records > 0 && r.ring.Durable() {
			err.Kept = r.ring.Path()
		}
		if refusal := r.sendLoop.sender.Refusal(); refusal != nil && cause != nil {
			err.cause = fmt.Errorf("%w: %w", cause, refusal)
		} else if refusal != nil {
			err.cause = refusal
		}
	case err.Rejected+err.Lost+err.Dropped == 0:
		return nil
	}
	return err
}

// printCloseError writes the last line of [Main], or of a Close that leaves records behind. It is a warning, as a wrapper stores it.
func (r *run) printCloseError(log *slog.Logger, err error) {
	unacked, ok := errors.AsType[*UnackedError](err)
	switch {
	case !ok || unacked.Records == 0:
		log.Warn("the log is incomplete", "error", err)
	case unacked.Kept == "":
		remedy := "set LOGBRAID_BUFFER_DIR to keep them for the next start"
		if r.cfg.BufferDir != "" {
			remedy = "check the disk of " + r.cfg.BufferDir
		}
		records := english.Count(unacked.Records, "record could not be delivered, and is", "records could not be delivered, and are")
		log.Warn(records+" only on the console", "error", err, "do", remedy)
	case !r.isCountedByWrapper(unacked):
		remedy := "the next start sends them, or: logbraid drain " + shell.QuoteInField(filepath.Dir(unacked.Kept))
		if r.supervision.HasMaster() && !r.dirIsDefault {
			remedy = "the master sends them, or its next start"
		}
		records := english.Count(unacked.Records, "record is not delivered yet, and waits", "records are not delivered yet, and wait")
		log.Warn(records+" in a buffer file", "error", err, "do", remedy)
	}
}

// isCountedByWrapper reports whether the last line of a wrapper will have all that e says. A wrapper that cannot reach the
// server either waits for the buffer files of its workers, and counts what remains.
func (r *run) isCountedByWrapper(e *UnackedError) bool {
	unreachable := natsconn.IsUnreachable(e.connectionErr) || errors.Is(e, supervision.ErrSupervisorDelivers)
	return unreachable && e.Rejected+e.Lost == 0 && r.supervision.HasWrapper()
}
