package embedded

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
)

const (
	// storeCheckEvery is how often the server's store is checked.
	storeCheckEvery = 500 * time.Millisecond

	// maxRestartPause bounds the backoff between restarts that do not help. Each one disconnects all workers.
	maxRestartPause = 8 * time.Second

	// minFreeDisk is the free disk space, in bytes, without which a new server would stop like the last one.
	minFreeDisk = 1 << 20
)

// watchStore restarts the server when its store has failed, until ctx ends. JetStream turns itself off when the disk is
// full, and stays off when there is room again. If its files are deleted, it keeps acknowledging messages that it does
// not store. Workers reconnect and resend what was not acknowledged; records that were only in the deleted files are
// reported in the log as lost.
func (l *leader) watchStore(ctx context.Context) {
	tick := time.NewTicker(storeCheckEvery)
	defer tick.Stop()
	var (
		reported string
		restarts restartBackoff
	)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		problem := l.server.storeProblem(l.master.cfg.Stream.Name)
		if problem != "" && problem != reported {
			l.master.cfg.Diagnostics.Error("the stream's store has failed", "reason", problem)
		}
		reported = problem
		if problem == "" || !restarts.due() {
			continue
		}
		if free, err := filesystem.FreeSpace(l.master.stateDir.streamStoreDir()); err == nil && free < minFreeDisk {
			continue
		}
		restarts.recordRestart()
		reported = ""
		if err := l.server.restart(); err != nil {
			l.master.cfg.Diagnostics.Error("restart the NATS server", "error", err)
			continue
		}
		l.master.cfg.Diagnostics.Info("the NATS server was restarted")
	}
}

// restartBackoff doubles the pause between restarts, and resets after one that has helped.
type restartBackoff struct {
	last     time.Time
	pause    time.Duration
	schedule backoff.Backoff
}

func (b *restartBackoff) due() bool { return time.Since(b.last) >= b.pause }

func (b *restartBackoff) recordRestart() {
	if time.Since(b.last) > 2*maxRestartPause {
		b.schedule = backoff.Backoff{First: storeCheckEvery, Max: maxRestartPause}
	}
	b.last, b.pause = time.Now(), b.schedule.Next()
}

// storeProblem returns why a stream is not being stored, or "".
func (s *natsServer) storeProblem(stream string) string {
	srv := s.instance()
	if !srv.JetStreamEnabled() {
		return "JetStream has stopped: most likely the disk is full"
	}
	// A stream that the server lacks is for the collector to create, even if a directory of its name could not be
	// recovered. Such a directory, of whatever stream, would still be there after a restart.
	if !hasStream(srv, stream) {
		return ""
	}
	problem := srv.Healthz(&server.HealthzOptions{Account: server.DEFAULT_GLOBAL_ACCOUNT, Stream: stream}).Error
	// The server does not notice that its files are gone. It writes this one when it makes the
	// stream, and removes it only after the stream is off its list.
	path := filepath.Join(s.storeDir, server.JetStreamStoreDir, server.DEFAULT_GLOBAL_ACCOUNT, "streams", stream, server.JetStreamMetaFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		problem = "its files were deleted"
	}
	if problem != "" && !hasStream(srv, stream) { // deleted meanwhile
		return ""
	}
	return problem
}

func hasStream(srv *server.Server, name string) bool {
	info, err := srv.Jsz(&server.JSzOptions{Accounts: true, Streams: true})
	if err != nil {
		return false
	}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Name == name {
				return true
			}
		}
	}
	return false
}
