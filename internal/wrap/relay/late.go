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
	"github.com/logbraid/logbraid/pkg/record"
)

// A lateRun logs what a command's descendants print after [Relay.Leave]. It begins with their first record. Until then the relay
// has no open run, so the log is complete, even if the end of a container or a CI job kills the relay.
//
// The reading goroutine owns it until the output is closed.
type lateRun struct {
	config    publisher.Config
	hasMaster bool
	joinFile  string          // config has the token that this file held when newLateRun read it
	savedNATS natsconn.Config // config.NATS with the text of its keys

	isFiltered func(*encode.Line) bool // by the levels of the command's run
	dropped    map[record.Level]uint64 // the records for which no publisher could be started
	backend    *inProcessBackend       // only for its publisher; nil until that has started
}

// newLateRun keeps what the connection needs, without a copy on disk. A job may delete its files, or after its command reuse a
// token's file for another log. A master keeps its workers' files up to date.
func newLateRun(cfg publisher.Config) *lateRun {
	l := &lateRun{config: cfg, hasMaster: natsconn.HasMaster(cfg.NATS), dropped: map[record.Level]uint64{}}
	if l.hasMaster {
		return l
	}
	server := &l.config.NATS
	l.joinFile = server.JoinFile
	if url, err := natsconn.ReadURLs(server.URLFile); err == nil {
		server.URL = url // the file takes precedence while it exists
	}
	saveSecret(&server.Join, &server.JoinFile)
	saveSecret(&server.Token, &server.TokenFile)
	saveSecret(&server.Password, &server.PasswordFile)
	l.savedNATS = natsconn.WithSavedKeys(*server)
	return l
}

// saveSecret replaces the setting of a readable file by the setting of its text.
func saveSecret(value, file *string) {
	if secret, err := textfile.Read(*file); err == nil {
		*value, *file = secret, ""
	}
}

// currentConfig goes back to the join token's file if that is still for the same log and app, so that a new address or secret applies.
func (l *lateRun) currentConfig() publisher.Config {
	cfg := l.config
	saved, _ := natsconn.JoinToken(cfg.NATS)
	current, ok := natsconn.JoinToken(natsconn.Config{JoinFile: l.joinFile})
	if ok && current.Fingerprint == saved.Fingerprint && current.App == saved.App {
		cfg.NATS.Join, cfg.NATS.JoinFile = "", l.joinFile
	}
	return cfg
}

// startPublisher prefers the files as they are now, because a key may have been renewed. If that fails, it uses a fallback.
func (l *lateRun) startPublisher() (*publisher.Publisher, error) {
	cfg := l.currentConfig()
	pub, err := publisher.New(cfg)
	if err == nil {
		return pub, nil
	}
	for _, change := range l.fallbacks(&cfg) {
		change()
		if pub, err := publisher.New(cfg); err == nil {
			return pub, nil
		}
	}
	return nil, err
}

// fallbacks returns changes to cfg, each of which makes it need fewer files.
func (l *lateRun) fallbacks(cfg *publisher.Config) []func() {
	if !l.hasMaster {
		return []func(){
			func() { cfg.NATS = l.savedNATS },
			func() { cfg.NATS.URLFile = "" },
			func() { cfg.BufferDir, cfg.Buffer = publisher.NoBufferDir, 0 }, // a buffer in memory cannot be unlimited
		}
	}
	if !natsconn.HasMaster(cfg.NATS) { // the log directory is gone, and must not be created again
		return nil
	}
	// A master removes the token of an idle worker, but still delivers its buffer file.
	return []func(){func() { cfg.NATS.TokenFile = "" }}
}

// begin starts the run unless it has begun, and reports whether it has. The run's count of drops includes the earlier ones.
func (l *lateRun) begin() bool {
	if l.backend != nil {
		return true
	}
	pub, err := l.startPublisher()
	if err != nil { // the wrapper has exited, so there is no place to report that
		return false
	}
	l.backend = &inProcessBackend{pub: pub, ownsPublisher: true}
	_ = l.backend.prepareDeathMessage(private.Of(pub).BufferPath(), false) // without it, a kill is logged as a worker's death
	for level, n := range l.dropped {
		for range n {
			private.Of(pub).CountDrop(level)
		}
	}
	return true
}

func (l *lateRun) emit(line *encode.Line, attrs []slog.Attr) {
	if l.begin() {
		private.Of(l.backend.pub).Emit(line, attrs)
		return
	}
	if !l.isFiltered(line) {
		l.dropped[line.Level()]++
	}
	line.Free()
}

func (l *lateRun) close() {
	if len(l.dropped) > 0 {
		l.begin()
	}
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
	late.isFiltered = private.Of(b.pub).IsFiltered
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
