package publisher

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// A supervisorCheck caches whether a supervisor will drain the buffer file. Finding out costs as much as many log calls.
type supervisorCheck struct {
	mu     sync.Mutex
	at     time.Time
	drains bool
}

const supervisorCheckEvery = 10 * time.Millisecond

// mustFlushEachCall reports whether the process may exit after any log call, and no other would then deliver the record.
func (p *Publisher) mustFlushEachCall() bool {
	return p.exit.expected.Load() && !p.supervisorWillDrain()
}

// supervisorWillDrain reports whether the records are in a file that another, running process will drain. Variables outlive
// the process that set them, so only a lock counts as proof.
func (p *Publisher) supervisorWillDrain() bool {
	if !p.ring.Durable() {
		return false
	}
	c := &p.exit.supervisor
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) >= supervisorCheckEvery {
		c.drains = p.cfg.masterDrainsFromEnv() || p.cfg.relyOnWrapper()
		c.at = time.Now()
	}
	return c.drains
}

// masterDrainsFromEnv reports whether this process was started for a master that still runs, and uses its buffer directory.
func (c *Config) masterDrainsFromEnv() bool {
	address := c.NATS.URLFile
	if address == "" || c.NATS.InProcess != nil || address != os.Getenv("LOGBRAID_NATS_URL_FILE") {
		return false
	}
	return join.IsMasterBufferDir(filepath.Dir(address), c.BufferDir) && natsconn.IsAddressLocked(address)
}

// relyOnWrapper reports whether a running wrapper with the same destination and directory has called PromiseDrain. If so, it
// creates the file of the wrapper's outageLock, unlocked, which asks the wrapper to wait for the collector in our place.
func (c *Config) relyOnWrapper() bool {
	lock := c.supervisorLockPath()
	buffer := sender.BufferOfOutageLock(lock)
	if lock == "" || !ring.OwnerDrainsWorkers(buffer) {
		return false
	}
	f, err := filesystem.OpenFile(lock, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return errors.Is(err, fs.ErrExist)
	}
	_ = f.Close()
	if !ring.OwnerDrainsWorkers(buffer) { // it began to close meanwhile, and may have missed the file
		_ = os.Remove(lock)
		return false
	}
	return true
}

// PromiseDrain does nothing below a master or another supervisor, since workers look at that one.
func (in *intakeAdapter) PromiseDrain() {
	p := in.pub
	if in.BufferPath() == "" || p.cfg.supervisorLockPath() != "" || natsconn.HasMaster(p.cfg.NATS) {
		return
	}
	p.leftovers.promised.Store(true)
	p.ring.SetDrainsWorkers(true)
}

// withdrawPromise precedes the last scan. It notes whether a worker has called relyOnWrapper.
func (p *Publisher) withdrawPromise() {
	if !p.leftovers.promised.Load() {
		return
	}
	p.ring.SetDrainsWorkers(false)
	p.outage.update(func() {
		if _, err := os.Lstat(p.outage.path); err == nil {
			p.outage.reliedOn.Store(true)
		}
	})
}
