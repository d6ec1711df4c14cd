package publisher

import (
	"cmp"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// An outageLock is a file that the publisher of a supervisor, a master or a relay, keeps locked once the server has
// been unreachable for a close timeout. Its workers then leave their buffer files to it, so that an outage costs a job
// two timeouts and not one for each worker. A new worker cannot know by itself how long the outage has lasted.
// The lock ends with the supervisor, however that ends.
type outageLock struct {
	reliedOn atomic.Bool // workers may have left their records to us: in an outage, however brief, or by relyOnWrapper

	mu         sync.Mutex
	path       string    // empty without workers, and after Close
	since      time.Time // of the first failed attempt
	serverDown bool
	fileLock   filesystem.Lock
}

func (o *outageLock) setPath(path string) { o.update(func() { o.path = path }) }
func (o *outageLock) endOutage()          { o.update(func() { o.serverDown, o.since = false, time.Time{} }) }

// update ignores I/O errors: without the lock, workers merely wait.
func (o *outageLock) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	path := o.path
	change()
	if o.path != "" && !o.since.IsZero() {
		o.reliedOn.Store(true)
	}
	switch wanted := o.serverDown && o.path != ""; {
	case wanted && o.fileLock == nil:
		o.fileLock, _ = filesystem.OS{}.Lock(o.path)
	case !wanted && o.fileLock != nil:
		_ = o.fileLock.Close()
		o.fileLock = nil
	}
	if o.path == "" && o.reliedOn.Load() {
		_ = os.Remove(path)
	}
}

// onUnreachable notes a failed attempt to connect. A restart of the server is worth the wait, so it counts as down only
// after a close timeout. The time between two masters of a directory does not count: the next one is about to take over.
func (r *run) onUnreachable() {
	now := time.Now()
	if r.supervision.isBetweenMasters() {
		r.outage.endOutage()
		return
	}
	r.outage.update(func() {
		r.outage.since = cmp.Or(r.outage.since, now)
		r.outage.serverDown = now.Sub(r.outage.since) >= r.cfg.CloseTimeout
	})
}

// EnableOutageLock passes on an outer supervisor's lock if there is one, since that already knows of an outage.
func (in *intakeAdapter) EnableOutageLock() string {
	r := in.run
	if r.supervision.outageLockPath() != "" {
		return r.cfg.supervisorLockSpec
	}
	if in.BufferPath() == "" || r.closed.Load() {
		return ""
	}
	path := sender.OutageLockPath(r.ring.Path())
	r.outage.setPath(path)
	return r.cfg.destinationKey() + path
}

// destinationKey identifies where records are sent. It includes the app, since a server may permit a supervisor only its own.
func (c *Config) destinationKey() string {
	return c.Prefix + "," + c.App + "," + natsconn.RedactedAddress(c.NATS) + ","
}

// PromiseDrain does nothing below a master or another supervisor, since workers look at that one.
func (in *intakeAdapter) PromiseDrain() {
	r := in.run
	if in.BufferPath() == "" || r.supervision.outageLockPath() != "" || r.supervision.hasMaster() {
		return
	}
	r.leftovers.promised.Store(true)
	r.ring.SetDrainsWorkers(true)
}

func (in *intakeAdapter) WithdrawPromise() { in.run.withdrawPromise() }

// withdrawPromise precedes the last scan. It notes whether a worker has called relyOnWrapper.
func (r *run) withdrawPromise() {
	if !r.leftovers.promised.Load() {
		return
	}
	r.ring.SetDrainsWorkers(false)
	r.outage.update(func() {
		if _, err := os.Lstat(r.outage.path); err == nil {
			r.outage.reliedOn.Store(true)
		}
	})
}
