package relay

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/base/private"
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
	dir       *scratchDir
	hasMaster bool
	saved     map[string]string // the contents of the connectionFiles, by variable
	backend   *inProcessBackend // only for its publisher; nil before the first record
}

// connectionFiles are the variables that name a file without which a publisher does not start.
var connectionFiles = []string{
	"LOGBRAID_JOIN_FILE", "LOGBRAID_NATS_URL_FILE", "LOGBRAID_NATS_TOKEN_FILE", "LOGBRAID_NATS_PASSWORD_FILE",
	"LOGBRAID_NATS_CREDS", "LOGBRAID_NATS_NKEY", "LOGBRAID_NATS_CERT", "LOGBRAID_NATS_KEY", "LOGBRAID_NATS_CA",
}

// newLateRun saves the connection's files, since a job may delete them after its command. A master keeps those of its workers.
func newLateRun(sp spec, dir *scratchDir, log *slog.Logger) *lateRun {
	env := environment(sp.Env)
	l := &lateRun{spec: sp, log: log, dir: dir, saved: map[string]string{}}
	l.hasMaster = natsconn.HasMaster(natsconn.Config{URLFile: env.get("LOGBRAID_NATS_URL_FILE")})
	if l.hasMaster {
		return l
	}
	for _, name := range connectionFiles {
		if text, err := os.ReadFile(env.get(name)); err == nil {
			l.saved[name] = string(text)
		}
	}
	return l
}

// startPublisher uses copies of the saved files only if the originals fail, because the originals may have been renewed.
func (l *lateRun) startPublisher() (*publisher.Publisher, error) {
	pub, err := newPublisher(l.spec, l.log)
	if err == nil {
		return pub, nil
	}
	sp := l.spec
	for name, text := range l.saved {
		path, err := l.dir.writeSecret("saved-"+name, text)
		if err != nil {
			return nil, err
		}
		sp.Env = environment(sp.Env).with(name, path)
	}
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
	late.close()
	b.dir.remove()
}
