package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A PythonRelay is a relay without a command. It reads the pipes that processes request through the Python module.
type PythonRelay struct{ backend *inProcessBackend }

// IgnoreStopSignals makes this process ignore the signals that end a job, as a relay process does.
func IgnoreStopSignals() { ignoreStopSignals() }

// StartPythonRelay starts a relay in this process, with a publisher configured from env.
func StartPythonRelay(env []string, log *slog.Logger) (*PythonRelay, error) {
	l, err := openInProcess(spec{Env: env}, nil, log)
	if err != nil {
		return nil, err
	}
	l.dir, err = newScratchDir(environment(env).get("LOGBRAID_BUFFER_DIR"), l.servePython)
	if err != nil {
		_, closeErr := l.close(context.Background(), false)
		return nil, errors.Join(err, closeErr)
	}
	return &PythonRelay{l}, nil
}

// Dir returns the directory with the socket and the levels file.
func (m *PythonRelay) Dir() string { return m.backend.dir.path }

// Flush waits until everything logged so far is acknowledged. It gives up after idleTimeout without an acknowledgement.
func (m *PythonRelay) Flush(ctx context.Context, idleTimeout time.Duration) error {
	ctx, cancel := backoff.WithStallTimeout(ctx, idleTimeout, func() uint64 { return m.backend.pub.Stats().Acked })
	defer cancel()
	m.backend.queueEndings(flushCutShort)
	err := errors.Join(m.backend.output.Flush(ctx), m.backend.pub.Flush(ctx))
	if err == nil {
		return nil
	}
	n := m.backend.pub.Stats().Buffered
	if unacked, ok := errors.AsType[*publisher.UnackedError](err); ok && unacked.Records > 0 && unacked.Kept == "" {
		return fmt.Errorf("%d records are not in the files yet; those that are only in memory are lost if the job ends now", n)
	}
	return StillBufferedError(n)
}

// StillBufferedError returns the error for records that are left in a buffer file.
func StillBufferedError(n uint64) error {
	return fmt.Errorf("%d records are not in the files yet; they stay buffered", n)
}

// CloseTimeout returns the publisher's close timeout.
func (m *PythonRelay) CloseTimeout() time.Duration { return m.backend.intake.CloseTimeout() }

// QueueWarning calls [output.Reader.QueueWarning].
func (m *PythonRelay) QueueWarning(text string) error { return m.backend.output.QueueWarning(text) }

// LogFailure logs the script's failure, after everything that its processes have logged so far.
func (m *PythonRelay) LogFailure(ctx context.Context, level record.Level, msg string, attrs ...slog.Attr) {
	_ = m.backend.output.Flush(ctx) // a failure affects only the order
	m.backend.pub.Logger(wire.CommandLogger).Log(level, msg, attrs...)
}

// WaitPipesClosed waits up to d for the last pipe to be closed, and reports whether it was. If so, no new pipes are handed out, and
// the caller must only call Close.
func (m *PythonRelay) WaitPipesClosed(ctx context.Context, d time.Duration) bool {
	return m.backend.output.Await(ctx, d) == output.Ended && m.backend.output.StopIfEnded()
}

// Close ends the relay as [Relay.Close] does.
func (m *PythonRelay) Close(ctx context.Context) (Result, error) { return m.backend.close(ctx, false) }
