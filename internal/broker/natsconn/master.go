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

// An embedded master writes its server's address into a URL file, and holds a lock file next to it while the server listens.
// While the lock is held, the port belongs to the master. When it is free, another user's program may be listening there,
// and must get neither a token nor records. The lock costs a few microseconds per connection; encryption would cost CPU time
// for every record.
const lockSuffix = ".lock"

// Announce takes the lock that marks the server in the URL file as listening. Close the result before the server stops.
func Announce(urlFile string) (io.Closer, error) {
	// Retry, because a worker that checks the lock holds it briefly.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	filesystem.Touch(urlFile + lockSuffix)
	l := flock.New(urlFile + lockSuffix)
	if _, err := l.TryLockContext(ctx, time.Millisecond); err != nil {
		return nil, fmt.Errorf("lock server address: %w", err)
	}
	return l, nil
}

// HasMaster reports whether the server belongs to an embedded master, which manages its workers' buffers.
func HasMaster(cfg Config) bool {
	if cfg.URLFile == "" {
		return false
	}
	_, err := os.Stat(cfg.URLFile + lockSuffix)
	return err == nil
}

var errNoMaster = errors.New("the master is not running; another program may have its port")

// checkMaster returns an error unless a connection just made to an address from the URL file leads to the master. It returns
// nil if the URL file is not a master's.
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
		return errNoMaster // a new master has started since the dial
	}
	return nil
}
