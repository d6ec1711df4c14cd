package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A PythonRelay is a relay without a command. It reads the pipes that processes request through the Python module.
type PythonRelay struct{ backend *inProcessBackend }

// IgnoreStopSignals makes this process ignore the signals that end a job, as a relay process does.
func IgnoreStopSignals() { ignoreStopSignals() }

// StartPythonRelay starts a relay in this process, with a publisher configured from env. endsWithCollector reports that a
// crash of the script kills the collector too.
func StartPythonRelay(env []string, endsWithCollector bool, log *slog.Logger) (*PythonRelay, error) {
	l, err := openInProcess(spec{Env: env, EndsWithCollector: endsWithCollector}, nil, log)
	if err != nil {
		return nil, err
	}
	l.dir, err = newRelayDir(environment(env).get("LOGBRAID_BUFFER_DIR"), l.servePython)
	if err != nil {
		_, closeErr := l.close(context.Background(), false)
		return nil, errors.Join(err, closeErr)
	}
	return &PythonRelay{l}, nil
}

// Dir returns the directory with the socket and the levels file.
func (r *PythonRelay) Dir() string { return r.backend.dir.path }

// Flush waits until everything logged so far is acknowledged. It gives up after idleTimeout without an acknowledgement.
func (r *PythonRelay) Flush(ctx context.Context, idleTimeout time.Duration) error {
	ctx, cancel := backoff.WithStallTimeout(ctx, idleTimeout, func() uint64 { return r.backend.pub.Stats().Acked })
	defer cancel()
	r.backend.queueEndings(flushCutShort)
	err := errors.Join(r.backend.output.Flush(ctx), r.backend.pub.Flush(ctx))
	if err == nil {
		return nil
	}
	n := r.backend.pub.Stats().Buffered
	unacked, ok := errors.AsType[*publisher.UnackedError](err)
	switch {
	case ok && unacked.Records == 0: // rejected or lost, and so not buffered
		return err
	case ok && unacked.Kept == "":
		return fmt.Errorf("%s not in the files yet; those that are only in memory are lost if the job ends now",
			english.Count(n, "record is", "records are"))
	}
	return &StillBufferedError{Records: n}
}

// A StillBufferedError reports records that a flush has left in a buffer file.
type StillBufferedError struct{ Records uint64 }

func (e *StillBufferedError) Error() string {
	return fmt.Sprintf("%s not in the files yet; %s buffered",
		english.Count(e.Records, "record is", "records are"), english.Plural(e.Records, "it stays", "they stay"))
}

// CloseTimeout returns the publisher's close timeout.
func (r *PythonRelay) CloseTimeout() time.Duration {
	return private.Of(r.backend.pub).Config().CloseTimeout
}

// QueueWarning calls [output.Reader.QueueWarning].
func (r *PythonRelay) QueueWarning(text string) error { return r.backend.output.QueueWarning(text) }

// LogFailure logs the script's failure, after everything that its processes have logged so far.
func (r *PythonRelay) LogFailure(ctx context.Context, level record.Level, msg string, attrs ...slog.Attr) {
	_ = r.backend.output.Flush(ctx) // a failure affects only the order
	r.backend.pub.Logger(wire.CommandLogger).Log(level, msg, ending.WithHost(ending.LocalHost(), attrs...)...)
}

// WaitPipesClosed waits up to d for the last pipe to be closed, and reports whether it was. If so, no new pipes are handed out, and
// the caller must only call Close.
func (r *PythonRelay) WaitPipesClosed(ctx context.Context, d time.Duration) bool {
	return r.backend.output.Await(ctx, d) == output.Ended && r.backend.output.StopIfEnded()
}

// Close ends the relay as [Relay.Close] does.
func (r *PythonRelay) Close(ctx context.Context) (Result, error) { return r.backend.close(ctx, false) }
