package pymodule

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// firstConnectionWait is how long the set-up of a script under a remote wrapper waits for the master.
const firstConnectionWait = time.Second

// serveRemote implements setup_logging() without dir. It runs the relay of one job, which publishes to a remote log as it does
// under "logbraid run".
func serveRemote(ctx context.Context, app string, requests <-chan byte, out *replyWriter) error {
	cfg, err := publisher.ConfigFromEnv(nil)
	if err != nil {
		return err
	}
	hasOnlyLocalAddress := !natsconn.UsesJoinToken(cfg.NATS) && destination.OuterMasterIsRemoteFromEnv()
	wrapperIsRemote := origin.OfRelay(os.Getenv) != origin.Here
	if hasOnlyLocalAddress && wrapperIsRemote {
		return errors.New("the master is on another machine and has no join token: start it with --listen")
	}
	// The script reads replies only when it exits, which a service may never do, so warnings also go through the relay. The
	// script shows each text once, whichever way it arrives.
	var running atomic.Pointer[relay.PythonRelay]
	var outages outageCounter
	warn := func(text string) {
		text = outages.label(text)
		out.writeMessage(text)
		if module := running.Load(); module != nil {
			_ = module.QueueWarning(truncateMessage(text)) // the text is also in the replies
		}
	}
	cfg.App = cmp.Or(cfg.App, app)
	cfg.Diagnostics = diagnostics.Texts(warn, slog.LevelWarn)
	cfg, env := relay.RemoteConfig(cfg)
	began := time.Now()
	deadline := began.Add(firstConnectionWait)
	module, err := relay.StartPythonRelay(append(os.Environ(), env...), false, cfg.Diagnostics)
	if err != nil {
		return err
	}
	running.Store(module)
	if wrapperIsRemote {
		module.AwaitFirstConnection(deadline)
	}
	script, _ := scriptFromEnv()
	ending := &remoteEndReporter{log: func(level record.Level, msg string, attrs ...slog.Attr) {
		module.LogFailure(ctx, level, msg, append([]slog.Attr{slog.String("command", app), slog.Int("pid", script.PID)}, attrs...)...)
	}}
	r := scriptRelay{
		pythonRelay: module, endReporter: ending, script: script,
		remote: true, bufferDir: cfg.BufferDir, flushTimeout: module.CloseTimeout(),
	}
	if sender.IsLastHolderFromEnv(cfg.BufferDir, cfg.NATS) {
		defer sender.JobBuffers{Dir: cfg.BufferDir, Since: began}.Print(os.Stderr, cfg.Diagnostics)
	}
	return r.run(ctx, requests, out)
}

// describeKept reports the records that a script leaves in its buffer directory, as "logbraid run" does.
func describeKept(n uint64, dir string) string {
	return verdict.Of(verdict.Finding{Cause: verdict.Undelivered, Count: n}).String() + relay.AdviceOnKept(n, dir)
}

// remoteEndReporter logs a script's failure as the ending of a worker, since the job belongs to the remote master.
type remoteEndReporter struct {
	log   func(level record.Level, msg string, attrs ...slog.Attr)
	ended bool
}

func (e *remoteEndReporter) SetJobEnded(_ time.Time, attrs ...slog.Attr) {
	if !e.ended && len(attrs) > 0 {
		level := record.Error
		if attrs[0].Equal(interruptedAttr) {
			level = record.Warn // as "logbraid run" does for a command killed by SIGINT
		}
		e.log(level, wire.MsgCommandFailed, attrs...)
	}
	e.ended = true
}

func (e *remoteEndReporter) SetJobDied(attrs ...slog.Attr) {
	e.log(record.Error, wire.MsgWorkerDied, attrs...)
}

// MarkStalled does nothing: nothing is closed after the relay, so there is no timeout to shorten.
func (e *remoteEndReporter) MarkStalled() {}
