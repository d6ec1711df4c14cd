package publisher

import (
	"os"
	"path/filepath"
	"sync"
	"time"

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
		c.drains = p.cfg.masterDrainsFromEnv() || p.cfg.wrapperDrains()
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

// wrapperDrains reports whether a running wrapper with the same destination and directory has called PromiseDrain.
func (c *Config) wrapperDrains() bool {
	lock := c.supervisorLockPath()
	return lock != "" && ring.OwnerDrainsWorkers(sender.BufferOfOutageLock(lock))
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
