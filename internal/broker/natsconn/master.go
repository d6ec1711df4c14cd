package natsconn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// An embedded master writes its server's address into a URL file, and holds a lock file next to it while the server listens.
// While the lock is held, the port belongs to the master. When it is free, another user's program may be listening there,
// and must get neither a token nor records. The lock costs a few microseconds per connection; encryption would cost CPU time
// for every record.
const lockSuffix = ".lock"

// LockAddress takes the lock that marks the server in the URL file as listening. Close the result before the server stops.
func LockAddress(urlFile string) (io.Closer, error) {
	// Retry, because a worker that checks the lock holds it briefly.
	ctx, cancel := awake.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	filesystem.CreateEmpty(urlFile + lockSuffix)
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
	if current, err := c.loadServers(); err != nil || current.commaSeparated() != dialled.commaSeparated() {
		return errNoMaster // a new master has started since the dial
	}
	return nil
}

// IsAddressLocked reports whether a master's server listens at the address in the URL file; see [LockAddress].
func IsAddressLocked(urlFile string) bool {
	l := flock.New(urlFile+lockSuffix, flock.SetFlag(os.O_RDONLY))
	free, err := l.TryRLock()
	_ = l.Close()
	return err == nil && !free
}

// connectsToMaster reports whether the connection's server is a master's, here or on another machine.
func (e *eventHandler) connectsToMaster() bool { return e.usesJoinToken || HasMaster(e.cfg.Config) }

// masterIsRunning reports whether the connection's server is that of a master on this machine, whose process still exists.
func (e *eventHandler) masterIsRunning() bool {
	return HasMaster(e.cfg.Config) && IsAddressLocked(e.cfg.URLFile)
}

const msgConnectionLost = "connection to NATS lost, reconnecting"

// handoverGrace is how long a log directory may be without a master before that is logged as a warning.
const handoverGrace = 10 * time.Second

// QuietDuringHandover wraps the diagnostics logger of a connection to a shared log directory, whose master changes whenever a
// job ends. Warnings in the first handoverGrace of an outage are lowered to info. A longer outage still produces a warning,
// because a persistent failure is logged repeatedly.
func QuietDuringHandover(log *slog.Logger) *slog.Logger {
	h := handoverLogFilter{log.Handler(), new(atomic.Pointer[time.Time])}
	h.startOutage() // the first connection attempt may happen during a handover
	return slog.New(h)
}

type handoverLogFilter struct {
	slog.Handler
	outageStart *atomic.Pointer[time.Time]
}

func (h handoverLogFilter) startOutage() {
	now := time.Now()
	h.outageStart.Store(&now)
}

func (h handoverLogFilter) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == msgConnectionLost {
		h.startOutage()
	}
	if r.Level == slog.LevelWarn && time.Since(*h.outageStart.Load()) < handoverGrace {
		r.Level = slog.LevelInfo
	}
	if !h.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
