package publisher

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// supervision reports what a worker can leave to its supervisor, a master or a wrapper. The supervisor's side is in
// workers.go. The predicates are not interchangeable, because they rest on different evidence:
//
//	isSupervisedFromEnv  it logs how the process ends         variables, and what standard error is
//	hasMaster            it drains dead workers' buffers      the master's lock file, locked or not
//	isAbsent             there is no supervisor               neither of those, and no inherited outage lock
//	hasWrapper           it reports outages and what is left  the wrapper's buffer, locked
//	parentKnowsOutage    a relay need not report an outage    the parent's PID in its lock file or buffer
//	isBetweenMasters     the master has ended                 its lock file, unlocked
//	deliversAfterOutage  it waits for the server for us       its outage lock, locked
//	willDrain            it drains this buffer after an exit  the master's address or the wrapper's buffer, locked
//
// Variables and files outlive the process that made them, so only a lock proves that a supervisor is running.
type supervision struct {
	run *run

	mu             sync.Mutex // guards the cached result of willDrain
	drains         bool
	drainCheckedAt time.Time
}

// isSupervisedFromEnv reports whether a master or wrapper logs how this process ends. That is a property of the process,
// which may have no publisher.
func isSupervisedFromEnv() bool { return supervisorTaskPrefixFromEnv() != "" || stderrIsLogged(nil) }

// supervisorTaskPrefixFromEnv returns the path prefix of the task files that a master or relay reads, or "".
func supervisorTaskPrefixFromEnv() string {
	return cmp.Or(origin.TaskPrefixFromEnv(), task.RelayPrefix(origin.RelayDirFromEnv()))
}

// hasMaster reports whether the server is that of an embedded master, running or not.
func (s *supervision) hasMaster() bool { return natsconn.HasMaster(s.run.cfg.NATS) }

// isAbsent reports whether there is no sign of a master or wrapper.
func (s *supervision) isAbsent() bool {
	return !s.hasLockSpec() && !s.hasMaster() && !isSupervisedFromEnv()
}

// isBetweenMasters reports whether the master has ended, and no other has taken over its directory yet.
func (s *supervision) isBetweenMasters() bool {
	return s.hasMaster() && !natsconn.IsAddressLocked(s.run.cfg.NATS.URLFile)
}

// hasWrapper reports whether a wrapper with the same destination, app and buffer directory is running. It sees the same outages,
// and counts at its end the records that its workers have left.
func (s *supervision) hasWrapper() bool {
	lock := s.outageLockPath()
	return lock != "" && ring.OwnerDrainsWorkers(sender.BufferOfOutageLock(lock))
}

// otherReportsOutage reports whether this process can leave the warning about an unreachable server to its supervisor.
func (s *supervision) otherReportsOutage() bool { return s.hasWrapper() || s.parentKnowsOutage() }

// parentKnowsOutage reports whether this process is a relay whose warning about an unreachable server would be of no use.
// A relay's warnings are printed by its parent. If the parent sends to the same server, it reports the outage itself.
// If the parent runs the server, the usual cause is a pause of the parent, which is over by the time that it can print.
func (s *supervision) parentKnowsOutage() bool {
	return s.run.cfg.isWrapper && (s.parentRunsServer() || s.parentSendsToSameServer())
}

func (s *supervision) parentRunsServer() bool {
	if !s.hasMaster() {
		return false
	}
	stateDir := filepath.Dir(s.run.cfg.NATS.URLFile)
	leader, held := filesystem.ReadLockHolder(filepath.Join(stateDir, statefile.LockName))
	return held && leader.PID == os.Getppid()
}

func (s *supervision) parentSendsToSameServer() bool {
	lock := s.outageLockPath()
	if lock == "" {
		return false
	}
	owner, _, err := ring.Stat(sender.BufferOfOutageLock(lock))
	return err == nil && owner.PID == os.Getppid()
}

// hasLockSpec reports whether a supervisor has passed down the name of its outageLock, for any destination.
func (s *supervision) hasLockSpec() bool { return s.run.cfg.supervisorLockSpec != "" }

// outageLockPath returns the path of the outageLock of a supervisor with the same destination and buffer directory, or "".
func (s *supervision) outageLockPath() string {
	if !s.hasLockSpec() {
		return ""
	}
	c := &s.run.cfg
	if path, ok := strings.CutPrefix(c.supervisorLockSpec, c.destinationKey()); ok && filepath.Dir(path) == c.BufferDir {
		return path
	}
	return ""
}

// deliversAfterOutage reports whether the server is unreachable, and all records are in a file that a running supervisor
// will deliver.
func (s *supervision) deliversAfterOutage() bool {
	if !s.hasLockSpec() || s.run.connected.Load() || !s.run.ring.Durable() {
		return false
	}
	_, held := filesystem.ReadLockHolder(s.outageLockPath())
	return held
}

var errSupervisorDelivers = fmt.Errorf("the server is unreachable, so the master will deliver them: %w", context.DeadlineExceeded)

// cancelInOutage ends a wait early, with errSupervisorDelivers, once deliversAfterOutage is true.
func (s *supervision) cancelInOutage(ctx context.Context, stop context.CancelFunc) (context.Context, context.CancelFunc) {
	if !s.hasLockSpec() || s.run.console != nil {
		return ctx, stop
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for !s.deliversAfterOutage() {
			if !backoff.Wait(ctx, 20*time.Millisecond) {
				return
			}
		}
		cancel(errSupervisorDelivers)
	}()
	return ctx, func() { cancel(nil); stop() }
}

// drainCheckEvery is how long willDrain caches its result. Checking the locks costs as much as many log calls.
const drainCheckEvery = 10 * time.Millisecond

// willDrain reports whether the records are in a file that another, running process will drain. Call it only before an
// exit, since it makes a wrapper wait; see relyOnWrapper.
func (s *supervision) willDrain() bool {
	if !s.run.ring.Durable() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.drainCheckedAt) >= drainCheckEvery {
		s.drains = s.masterDrainsFromEnv() || s.relyOnWrapper()
		s.drainCheckedAt = time.Now()
	}
	return s.drains
}

// masterDrainsFromEnv reports whether this process was started for a master that still runs, and uses its buffer directory.
// A master that sends to another server does not count, so its workers always wait for their acknowledgements at an exit.
func (s *supervision) masterDrainsFromEnv() bool {
	c := &s.run.cfg
	address := c.NATS.URLFile
	if address == "" || c.NATS.InProcess != nil || address != os.Getenv("LOGBRAID_NATS_URL_FILE") {
		return false
	}
	return join.IsMasterBufferDir(filepath.Dir(address), c.BufferDir) && natsconn.IsAddressLocked(address)
}

// relyOnWrapper reports whether a running wrapper with the same destination and directory has called PromiseDrain. If so, it
// creates the file of the wrapper's outageLock, unlocked, which asks the wrapper to wait for the collector in our place.
func (s *supervision) relyOnWrapper() bool {
	if !s.hasWrapper() {
		return false
	}
	lock := s.outageLockPath()
	f, err := filesystem.OpenFile(lock, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return errors.Is(err, fs.ErrExist)
	}
	_ = f.Close()
	if !s.hasWrapper() { // it began to close meanwhile, and may have missed the file
		_ = os.Remove(lock)
		return false
	}
	return true
}
