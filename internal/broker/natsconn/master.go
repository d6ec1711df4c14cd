package natsconn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/gofrs/flock"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// An embedded master writes its server's address into a URL file, and holds a lock beside it for as long
// as the server listens. While the lock is held the port is the master's. When it is free, whoever answers
// there may be another user's program: it must get neither a token nor records. The lock costs a few
// microseconds at each connection; encryption would cost processor time for every record.
const lockSuffix = ".lock"

// Announce says that the server named in the URL file listens now. Close the result before it stops.
func Announce(urlFile string) (io.Closer, error) {
	// A worker that looks whether it is free has it for a moment.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	filesystem.Touch(urlFile + lockSuffix)
	l := flock.New(urlFile + lockSuffix)
	if _, err := l.TryLockContext(ctx, time.Millisecond); err != nil {
		return nil, fmt.Errorf("lock server address: %w", err)
	}
	return l, nil
}

// HasMaster reports whether the server is an embedded master's, which looks after its workers' buffers.
func HasMaster(cfg Config) bool {
	if cfg.URLFile == "" {
		return false
	}
	_, err := os.Stat(cfg.URLFile + lockSuffix)
	return err == nil
}

var errNoMaster = errors.New("the master is not running; another program may have its port")

// checkMaster reports whether a connection that was just made to an address from the URL file leads to the
// master. It is nil where there is no master.
func (c config) checkMaster(dialled servers) error {
	l := flock.New(c.URLFile+lockSuffix, flock.SetFlag(os.O_RDONLY))
	free, err := l.TryRLock()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("look for the master: %w", err)
	case free:
		return errors.Join(errNoMaster, l.Close())
	}
	if now, err := c.servers(); err != nil || now.list() != dialled.list() {
		return errNoMaster // it was not when we dialled; there is a new one
	}
	return nil
}
