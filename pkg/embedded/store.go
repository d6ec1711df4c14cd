package embedded

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/store/filesystem"
)

const (
	// watchEvery is how often the server's store is looked at.
	watchEvery = 500 * time.Millisecond

	// minFree is the room on the disk, in bytes, without which a new server would stop like the last one.
	minFree = 1 << 20
)

// watchStore starts the server again when its store does not work any more, until ctx ends. JetStream turns
// itself off when the disk is full, and stays off when there is room again. When its files were deleted it goes
// on acknowledging what it does not keep. Workers reconnect and send again what was not acknowledged; what the
// deleted files held and the log did not is reported in the log as lost.
func (m *Master) watchStore(ctx context.Context) {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	reported := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		problem := m.server.storeProblem(m.cfg.Stream.Name)
		if problem != "" && problem != reported {
			m.cfg.Diagnostics.Error("the stream's store does not work", "reason", problem)
		}
		reported = problem
		if problem == "" {
			continue
		}
		if free, err := filesystem.Free(m.state.store()); err == nil && free < minFree {
			continue
		}
		if err := m.server.restart(); err != nil {
			m.cfg.Diagnostics.Error("start the NATS server again", "error", err)
			continue
		}
		m.cfg.Diagnostics.Info("the NATS server was started again")
	}
}

// storeProblem is why a stream is not kept as it should be, or "".
func (s *natsServer) storeProblem(stream string) string {
	srv := s.running()
	if !srv.JetStreamEnabled() {
		return "JetStream has stopped: most likely the disk is full"
	}
	if h := srv.Healthz(&server.HealthzOptions{}); h.Error != "" {
		return h.Error
	}
	// The server does not notice that its files are gone. It writes this one when it makes the
	// stream, and removes it only after the stream is off its list.
	path := filepath.Join(s.store, server.JetStreamStoreDir, server.DEFAULT_GLOBAL_ACCOUNT, "streams", stream, server.JetStreamMetaFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && hasStream(srv, stream) {
		return "its files were deleted"
	}
	return ""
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
