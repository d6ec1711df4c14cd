package supervision

import (
	"cmp"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// A Supervisor is the side of a master or a relay. It is safe for concurrent use.
//
// Its outage lock is a file that it keeps locked once the server has been unreachable for a close timeout. Its workers
// then leave their buffer files to it, so that an outage costs a job two timeouts and not one for each worker. A new
// worker cannot know by itself how long the outage has lasted. The lock ends with the supervisor, however that ends.
type Supervisor struct {
	Self *Worker // the same publisher, as the worker of an outer supervisor

	reliedOn      atomic.Bool // workers may have left their records to us: in an outage, however brief, or by relyOnWrapper
	drainsAtClose atomic.Bool // Close scans for buffer files once more
	promised      atomic.Bool // likewise, with retries only if workers rely on it
	closed        atomic.Bool

	mu         sync.Mutex
	path       string    // of the outage lock; empty without workers, and after Close
	since      time.Time // of the first failed attempt
	serverDown bool
	fileLock   filesystem.Lock
}

// update ignores I/O errors: without the lock, workers merely wait.
func (s *Supervisor) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path := s.path
	change()
	if s.path != "" && !s.since.IsZero() {
		s.reliedOn.Store(true)
	}
	switch wanted := s.serverDown && s.path != ""; {
	case wanted && s.fileLock == nil:
		s.fileLock, _ = filesystem.OS{}.Lock(s.path)
	case !wanted && s.fileLock != nil:
		_ = s.fileLock.Close()
		s.fileLock = nil
	}
	if s.path == "" && s.reliedOn.Load() {
		_ = os.Remove(path)
	}
}

// EndOutage notes that the server is reachable.
func (s *Supervisor) EndOutage() { s.update(func() { s.serverDown, s.since = false, time.Time{} }) }

// OnUnreachable notes a failed attempt to connect. A restart of the server is worth the wait, so it counts as down only
// after a close timeout. The time between two masters of a directory does not count: the next one is about to take over.
func (s *Supervisor) OnUnreachable() {
	now := time.Now()
	if s.Self.isBetweenMasters() {
		s.EndOutage()
		return
	}
	s.update(func() {
		s.since = cmp.Or(s.since, now)
		s.serverDown = now.Sub(s.since) >= s.Self.CloseTimeout
	})
}

func (s *Supervisor) hasBufferFile() bool { return s.Self.Buffer != nil && s.Self.Buffer.Path() != "" }

// EnableOutageLock makes the publisher deliver the buffer files that its workers leave while the server is unreachable. It
// returns their value of origin.SupervisorVariable. It passes on an outer supervisor's lock if there is one, since that already knows of
// an outage.
func (s *Supervisor) EnableOutageLock() string {
	if s.Self.outageLockPath() != "" {
		return s.Self.LockSpec
	}
	if !s.hasBufferFile() || s.closed.Load() {
		return ""
	}
	path := sender.OutageLockPath(s.Self.Buffer.Path())
	s.update(func() { s.path = path })
	return s.Self.destinationKey() + path
}

// DrainAtClose makes the publisher's Close deliver the buffer files of workers that have died since the last scan.
func (s *Supervisor) DrainAtClose() { s.drainsAtClose.Store(true) }

// PromiseDrain is DrainAtClose without retries. The workers of EnableOutageLock can see the promise. If one relies on it as it
// exits, Close retries until it times out. It does nothing below a master or another supervisor, since workers look at that one.
func (s *Supervisor) PromiseDrain() {
	if !s.hasBufferFile() || s.Self.outageLockPath() != "" || s.Self.HasMaster() {
		return
	}
	s.promised.Store(true)
	s.Self.Buffer.SetDrainsWorkers(true)
}

// WithdrawPromise makes workers deliver and report for themselves again. Close still drains. It notes whether a worker has
// called relyOnWrapper.
func (s *Supervisor) WithdrawPromise() {
	if !s.promised.Load() {
		return
	}
	s.Self.Buffer.SetDrainsWorkers(false)
	s.update(func() {
		if _, err := os.Lstat(s.path); err == nil {
			s.reliedOn.Store(true)
		}
	})
}

// Close withdraws the promise, and ends the outage lock. It precedes the last scan for buffer files.
func (s *Supervisor) Close() {
	s.closed.Store(true)
	s.WithdrawPromise()
	s.update(func() { s.path = "" })
}

// IsReliedOn reports whether workers may have left their records to this process.
func (s *Supervisor) IsReliedOn() bool { return s.reliedOn.Load() }

// LastScan reports whether the publisher's Close scans for buffer files once more, and whether it then retries in an outage.
func (s *Supervisor) LastScan() (wanted, retries bool) {
	retries = s.reliedOn.Load() || s.drainsAtClose.Load()
	return retries || s.promised.Load(), retries
}
