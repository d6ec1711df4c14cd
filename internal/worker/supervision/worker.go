// Package supervision is the agreement between a worker and its supervisor, a master or a wrapper: which of the two delivers
// the worker's records in an outage or after its exit, and which reports that. A publisher can be on both sides at once.
package supervision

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
	"github.com/logbraid/logbraid/internal/worker/stdio"
)

// A Publisher is what both sides need to know of this process's publisher. The zero value is one without a server.
type Publisher struct {
	NATS         natsconn.Config
	Prefix, App  string
	BufferDir    string
	Buffer       *ring.Ring
	IsConnected  func() bool
	CloseTimeout time.Duration
	IsWrapper    bool
	LockSpec     string // the inherited value of origin.SupervisorVariable
}

// destinationKey identifies where records are sent. It includes the app, since a server may permit a supervisor only its own.
func (p *Publisher) destinationKey() string {
	return p.Prefix + "," + p.App + "," + natsconn.RedactedAddress(p.NATS) + ","
}

// A Worker reports what a publisher can leave to its supervisor. It is safe for concurrent use.
//
// The predicates are not interchangeable, because they rest on different evidence:
//
//	IsSupervisedFromEnv  it logs how the process ends         variables, and what standard error is
//	HasMaster            it drains dead workers' buffers      the master's lock file, locked or not
//	IsAbsent             there is no supervisor               neither of those, and no inherited outage lock
//	HasWrapper           it reports outages and what is left  the wrapper's buffer, locked
//	parentKnowsOutage    a relay need not report an outage    the parent's PID in its lock file or buffer
//	isBetweenMasters     the master has ended                 its lock file, unlocked
//	DeliversAfterOutage  it waits for the server for us       its outage lock, locked
//	WillDrain            it drains this buffer after an exit  the master's address or the wrapper's buffer, locked
//
// Variables and files outlive the process that made them, so only a lock proves that a supervisor is running.
type Worker struct {
	Publisher

	mu             sync.Mutex // guards the cached result of WillDrain
	drains         bool
	drainCheckedAt time.Time
}

// IsSupervisedFromEnv reports whether a master or wrapper logs how this process ends. That is a property of the process,
// which may have no publisher.
func IsSupervisedFromEnv() bool { return TaskPrefixFromEnv() != "" || stdio.StderrIsLogged(nil) }

// TaskPrefixFromEnv returns the path prefix of the task files that a master or relay reads, or "".
func TaskPrefixFromEnv() string {
	return cmp.Or(origin.TaskPrefixFromEnv(), task.RelayPrefix(origin.RelayDirFromEnv()))
}

// HasMaster reports whether the server is that of an embedded master, running or not.
func (w *Worker) HasMaster() bool { return natsconn.HasMaster(w.NATS) }

// IsAbsent reports whether there is no sign of a master or wrapper.
func (w *Worker) IsAbsent() bool {
	return !w.hasLockSpec() && !w.HasMaster() && !IsSupervisedFromEnv()
}

// isBetweenMasters reports whether the master has ended, and no other has taken over its directory yet.
func (w *Worker) isBetweenMasters() bool {
	return w.HasMaster() && !natsconn.IsAddressLocked(w.NATS.URLFile)
}

// HasWrapper reports whether a wrapper with the same destination, app and buffer directory is running. It sees the same outages,
// and counts at its end the records that its workers have left.
func (w *Worker) HasWrapper() bool {
	lock := w.outageLockPath()
	return lock != "" && ring.OwnerDrainsWorkers(sender.BufferOfOutageLock(lock))
}

// OtherReportsOutage reports whether this process can leave the warning about an unreachable server to its supervisor.
func (w *Worker) OtherReportsOutage() bool { return w.HasWrapper() || w.parentKnowsOutage() }

// parentKnowsOutage reports whether this process is a relay whose warning about an unreachable server would be of no use.
// A relay's warnings are printed by its parent. If the parent sends to the same server, it reports the outage itself.
// If the parent runs the server, the usual cause is a pause of the parent, which is over by the time that it can print.
func (w *Worker) parentKnowsOutage() bool {
	return w.IsWrapper && (w.parentRunsServer() || w.parentSendsToSameServer())
}

func (w *Worker) parentRunsServer() bool {
	if !w.HasMaster() {
		return false
	}
	stateDir := filepath.Dir(w.NATS.URLFile)
	leader, held := filesystem.ReadLockHolder(filepath.Join(stateDir, statefile.LockName))
	return held && leader.PID == os.Getppid()
}

func (w *Worker) parentSendsToSameServer() bool {
	lock := w.outageLockPath()
	if lock == "" {
		return false
	}
	owner, _, err := ring.Stat(sender.BufferOfOutageLock(lock))
	return err == nil && owner.PID == os.Getppid()
}

// hasLockSpec reports whether a supervisor has passed down the name of its outage lock, for any destination.
func (w *Worker) hasLockSpec() bool { return w.LockSpec != "" }

// outageLockPath returns the path of the outage lock of a supervisor with the same destination and buffer directory, or "".
func (w *Worker) outageLockPath() string {
	if !w.hasLockSpec() {
		return ""
	}
	if path, ok := strings.CutPrefix(w.LockSpec, w.destinationKey()); ok && filepath.Dir(path) == w.BufferDir {
		return path
	}
	return ""
}

// DeliversAfterOutage reports whether the server is unreachable, and all records are in a file that a running supervisor
// will deliver.
func (w *Worker) DeliversAfterOutage() bool {
	if !w.hasLockSpec() || w.IsConnected() || !w.Buffer.Durable() {
		return false
	}
	_, held := filesystem.ReadLockHolder(w.outageLockPath())
	return held
}

// ErrSupervisorDelivers is the cause with which [Worker.CancelInOutage] ends a wait.
var ErrSupervisorDelivers = fmt.Errorf("the server is unreachable, so the master will deliver them: %w", context.DeadlineExceeded)

// CancelInOutage ends a wait early, with ErrSupervisorDelivers, once DeliversAfterOutage is true.
func (w *Worker) CancelInOutage(ctx context.Context, stop context.CancelFunc) (context.Context, context.CancelFunc) {
	if !w.hasLockSpec() {
		return ctx, stop
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for !w.DeliversAfterOutage() {
			if !backoff.Wait(ctx, 20*time.Millisecond) {
				return
			}
		}
		cancel(ErrSupervisorDelivers)
	}()
	return ctx, func() { cancel(nil); stop() }
}

// drainCheckEvery is how long WillDrain caches its result. Checking the locks costs as much as many log calls.
const drainCheckEvery = 10 * time.Millisecond

// WillDrain reports whether the records are in a file that another, running process will drain. Call it only before an
// exit, since it makes a wrapper wait; see relyOnWrapper.
func (w *Worker) WillDrain() bool {
	if !w.Buffer.Durable() {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.drainCheckedAt) >= drainCheckEvery {
		w.drains = w.masterDrainsFromEnv() || w.relyOnWrapper()
		w.drainCheckedAt = time.Now()
	}
	return w.drains
}

// masterDrainsFromEnv reports whether this process was started for a master that still runs, and uses its buffer directory.
// A master that sends to another server does not count, so its workers always wait for their acknowledgements at an exit.
func (w *Worker) masterDrainsFromEnv() bool {
	address := w.NATS.URLFile
	if address == "" || w.NATS.InProcess != nil || address != os.Getenv("LOGBRAID_NATS_URL_FILE") {
		return false
	}
	return join.IsMasterBufferDir(filepath.Dir(address), w.BufferDir) && natsconn.IsAddressLocked(address)
}

// relyOnWrapper reports whether a running wrapper with the same destination and directory has called PromiseDrain. If so, it
// creates the file of the wrapper's outage lock, unlocked, which asks the wrapper to wait for the collector in our place.
func (w *Worker) relyOnWrapper() bool {
	if !w.HasWrapper() {
		return false
	}
	lock := w.outageLockPath()
	f, err := filesystem.OpenFile(lock, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return errors.Is(err, fs.ErrExist)
	}
	_ = f.Close()
	if !w.HasWrapper() { // it began to close meanwhile, and may have missed the file
		_ = os.Remove(lock)
		return false
	}
	return true
}
