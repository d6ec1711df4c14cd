package relay

import (
	"context"
	"errors"
	"log/slog"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/base/textfile"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/worker/output"
)

// A lateRun logs what a command's descendants print after [Relay.Leave]. It begins with their first record. Until then the relay
// has no open run, so the log is complete, even if the end of a container or a CI job kills the relay.
//
// The reading goroutine owns it until the output is closed.
type lateRun struct {
	spec    spec
	log     *slog.Logger
	backend *inProcessBackend // only for its publisher; nil before the first record
}

// newLateRun reads the token and password files at once. After its command, a job may delete them, or reuse them for another log.
// A master keeps its workers' files up to date.
func newLateRun(sp spec, log *slog.Logger) *lateRun {
	env := environment(sp.Env)
	if natsconn.HasMaster(natsconn.Config{URLFile: env.get("LOGBRAID_NATS_URL_FILE")}) {
		return &lateRun{spec: sp, log: log}
	}
	for _, name := range []string{"LOGBRAID_JOIN", "LOGBRAID_NATS_TOKEN", "LOGBRAID_NATS_PASSWORD"} {
		if secret, err := textfile.Read(env.get(name + "_FILE")); err == nil {
			env = env.with(name, secret).with(name+"_FILE", "")
		}
	}
	sp.Env = env
	return &lateRun{spec: sp, log: log}
}

func (l *lateRun) emit(line *encode.Line, attrs []slog.Attr) {
	if l.backend == nil {
		pub, err := newPublisher(l.spec, l.log)
		if err != nil { // the wrapper has exited, so there is no place to report that; the next record tries again
			line.Free()
			return
		}
		l.backend = &inProcessBackend{pub: pub, ownsPublisher: true}
		_ = l.backend.prepareDeathMessage(private.Of(pub).BufferPath(), false) // without it, a kill is logged as a worker's death
	}
	private.Of(l.backend.pub).Emit(line, attrs)
}

func (l *lateRun) close() {
	b := l.backend
	if b == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if b.crashFilePath != "" { // the next start delivers the buffer file
		go b.cancelWhenDisconnected(ctx, cancel)
	}
	b.releaseRun(nil)
	_ = b.closePublisher(ctx)
}

// leave ends the command's run as close does, but goes on reading. Further records go to late. Call drainInto next.
func (b *inProcessBackend) leave(ctx context.Context, failed bool, late *lateRun) (Result, error) {
	b.queueEndings(flushAll)
	err := b.output.Flush(ctx)
	b.output.Redirect(late.emit)
	err = errors.Join(err, b.output.Flush(ctx))
	b.logFailure(failed)
	b.releaseRun(err)
	err = errors.Join(err, b.closePublisher(ctx))
	return b.result(), err
}

// drainInto reads until the output ends, and then closes the relay.
func (b *inProcessBackend) drainInto(late *lateRun) {
	b.output.ReleaseTee()
	b.await(context.Background(), output.Forever)
	_ = b.output.Close() // no caller is left
	b.logUnreported(late.emit)
	b.dir.remove()
	late.close()
}
