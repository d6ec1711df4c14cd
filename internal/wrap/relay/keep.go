package relay

import (
	"path/filepath"
	"reflect"
	"runtime"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/ending"
)

// snapshotEvery is how old the snapshot of tasks can be.
const snapshotEvery = time.Second

// A taskKeeper keeps the tasks of a relay's processes next to its buffer file, since the relay's directory ends with
// its container or node. If all are killed together, the drainer of the buffer names the tasks.
//
// Where that is safe, processes map their files there. Elsewhere a full disk or a lost server would turn a store into
// SIGBUS, so the relay saves snapshots.
type taskKeeper struct {
	relayDir   string
	bufferPath func() string // it changes if the file has to be recreated

	buffer string // the absolute path, as of the last update
	saved  []task.Table
}

// keepsTasks reports whether the relay needs a taskKeeper. That of a master's job has none: its buffer is in the log
// directory, whose deletion must not end the watching of tasks.
func (sp spec) keepsTasks() bool {
	server := natsconn.Config{URLFile: environment(sp.Env).get("LOGBRAID_NATS_URL_FILE")}
	return sp.CommandName != "" || !natsconn.HasMaster(server)
}

// start keeps the tasks until stop is called, which removes their files.
func (k *taskKeeper) start() (stop func()) {
	k.update()
	stopping := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for tick := time.Tick(snapshotEvery); ; {
			select {
			case <-stopping:
				return
			case <-tick:
				k.update()
			}
		}
	})
	return sync.OnceFunc(func() {
		close(stopping)
		running.Wait()
		task.RemoveWatched(k.buffer)
	})
}

func (k *taskKeeper) update() {
	buffer, err := filepath.Abs(k.bufferPath())
	if err != nil {
		return
	}
	if buffer != k.buffer {
		k.buffer = buffer
		k.saved = nil
		if runtime.GOOS == "linux" && !filesystem.MayCopyOnWrite(filepath.Dir(buffer)) {
			_ = task.AskToKeep(k.relayDir, buffer) // otherwise the snapshot has them
		}
	}
	tables := k.unkeptTasks()
	if reflect.DeepEqual(tables, k.saved) {
		return
	}
	k.saved = nil
	if task.SaveSnapshot(buffer, tables) == nil { // on a full disk, the next update retries
		k.saved = tables
	}
}

// unkeptTasks returns the open tasks of the processes that have no file next to the buffer.
func (k *taskKeeper) unkeptTasks() (tables []task.Table) {
	states := ending.StateDirIn(k.relayDir)
	for _, pid := range states.PIDs() {
		if states.HasTasksNextTo(k.buffer, pid) {
			continue
		}
		table := states.ReadTasks(pid)
		// The process may have linked its file in between.
		if len(table.Open)+table.OverflowCount > 0 && !states.HasTasksNextTo(k.buffer, pid) {
			tables = append(tables, table)
		}
	}
	return tables
}
