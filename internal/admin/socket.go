package admin

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A socketServer serves the control socket of a log directory. It is recreated if the directory is deleted or replaced, once the
// collector has locked the new one. Otherwise health checks would fail until the next restart.
type socketServer struct {
	dir     string
	handler http.Handler
	stop    context.CancelFunc
	done    chan struct{}

	// Owned by watch.
	server   *status.Server
	fileInfo os.FileInfo
}

// openSocket starts serving h on the socket in dir. The caller must hold the directory's lock.
func openSocket(dir string, h http.Handler) (*socketServer, error) {
	dir, err := filepath.Abs(dir) // the program may change its working directory
	if err != nil {
		return nil, err
	}
	s := &socketServer{dir: dir, handler: h, done: make(chan struct{})}
	if err := s.listen(); err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	go s.watch(ctx)
	return s, nil
}

func (s *socketServer) listen() error {
	l, err := status.Listen(s.dir)
	if err != nil {
		return err
	}
	if s.server != nil {
		_ = s.server.Close()
	}
	s.server = status.Serve(l, s.handler)
	s.fileInfo, _ = os.Lstat(layout.StatePath(s.dir, layout.SocketFile)) // on error it is nil, which os.SameFile never matches
	return nil
}

func (s *socketServer) watch(ctx context.Context) {
	defer close(s.done)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			_ = s.server.Close()
			return
		case <-tick.C:
		}
		info, err := os.Lstat(layout.StatePath(s.dir, layout.SocketFile))
		if (err != nil || !os.SameFile(s.fileInfo, info)) && s.holdsDirLock() {
			_ = s.listen() // retried at the next tick
		}
	}
}

// holdsDirLock reports whether this process holds the directory's lock. If another collector has taken it, the socket belongs to
// that collector.
func (s *socketServer) holdsDirLock() bool {
	h, held := filesystem.ReadLockHolder(layout.StatePath(s.dir, layout.LockFile))
	return held && h.PID == os.Getpid() && h.Machine == machine.This()
}

func (s *socketServer) close() {
	s.stop()
	<-s.done
}
