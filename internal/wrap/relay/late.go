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
	"github.com/logbraid/logbraid/pkg/publisher"
)

// A lateRun logs what a command's descendants print after [Relay.Leave]. It begins with their first record. Until then the relay
// has no open run, so the log is complete, even if the end of a container or a CI job kills the relay.
//
// The reading goroutine owns it until the output is closed.
type lateRun struct {
	spec      spec
	log       *slog.Logger
	hasMaster bool
	joinFile  string // spec has the token that this file held when newLateRun read it
	keys      natsconn.SavedKeys
	backend   *inProcessBackend // only for its publisher; nil before the first record
}

// newLateRun keeps what the connection needs, without a copy on disk. A job may delete its files, or after its command reuse a
// token's file for another log. A master keeps its workers' files up to date. ok is false if the settings fail validation now.
func newLateRun(sp spec, log *slog.Logger) (_ *lateRun, ok bool) {
	env := environment(sp.Env)
	urlFile := env.get("LOGBRAID_NATS_URL_FILE")
	if natsconn.HasMaster(natsconn.Config{URLFile: urlFile}) {
		return &lateRun{spec: sp, log: log, hasMaster: true}, true
	}
	cfg, invalid := publisher.ConfigFromEnv(env)
	l := &lateRun{spec: sp, log: log, joinFile: env.get("LOGBRAID_JOIN_FILE"), keys: natsconn.SaveKeys(cfg.NATS)}
	if url, err := natsconn.ReadURLs(urlFile); err == nil {
		env = env.with("LOGBRAID_NATS_URL", url) // the file takes precedence while it exists
	}
	for _, name := range []string{"LOGBRAID_JOIN", "LOGBRAID_NATS_TOKEN", "LOGBRAID_NATS_PASSWORD"} {
		if secret, err := textfile.Read(env.get(name + "_FILE")); err == nil {
			env = env.with(name, secret).with(name+"_FILE", "")
		}
	}
	l.spec.Env = env
	return l, invalid == nil
}

// currentEnv goes back to the join token's file if that is still for the same log and app, so that a new address or secret applies.
func (l *lateRun) currentEnv() environment {
	env := environment(l.spec.Env)
	saved, _ := natsconn.JoinToken(natsconn.Config{Join: env.get("LOGBRAID_JOIN")})
	current, ok := natsconn.JoinToken(natsconn.Config{JoinFile: l.joinFile})
	if !ok || current.Fingerprint != saved.Fingerprint || current.App != saved.App {
		return env
	}
	return env.with("LOGBRAID_JOIN", "").with("LOGBRAID_JOIN_FILE", l.joinFile)
}

// startPublisher prefers the keys at their paths, because they may have been renewed. If that fails, it uses the saved ones.
func (l *lateRun) startPublisher() (*publisher.Publisher, error) {
	sp := l.spec
	sp.Env = l.currentEnv()
	natsconn.UseKeys(nil)
	pub, err := newPublisher(sp, l.log)
	if err == nil {
		return pub, nil
	}
	natsconn.UseKeys(l.keys)
	return newPublisher(sp, l.log)
}

func (l *lateRun) emit(line *encode.Line, attrs []slog.Attr) {
	if l.backend == nil {
		pub, err := l.startPublisher()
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
	if l.hasMaster && b.crashFilePath != "" { // the next master delivers the buffer file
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
