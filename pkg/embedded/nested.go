package embedded

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// A master that runs under a wrapper or another master is nested. It is a standby (share.go) within the outer master's job:
// it logs no start or end. It never takes over, because it does not know the outer master's handlers.

// masterVariable has the process ID of a Go program that has started this one as its worker. A wrapper clears it.
const masterVariable = "_LOGBRAID_MASTER"

// An outer is the master on this machine whose WorkerEnv this process has.
type outer struct {
	dir     string
	job     string // "" if it does not share its directory
	worker  string // this process's name there
	buffers string
	wrapper bool // it is a command of logbraid
}

// outerFromEnv returns nil if there is none.
func outerFromEnv() *outer {
	address := os.Getenv("LOGBRAID_NATS_URL_FILE")
	o := &outer{
		dir: filepath.Dir(filepath.Dir(address)), job: wire.JobFromEnv(nil), worker: os.Getenv("LOGBRAID_WORKER"),
		buffers: os.Getenv("LOGBRAID_BUFFER_DIR"), wrapper: os.Getenv(masterVariable) == "",
	}
	if o.worker == "" || !natsconn.HasMaster(natsconn.Config{URLFile: address}) {
		return nil
	}
	if onOtherMachine(filesystem.HolderOf(layout.State(o.dir, layout.Lock))) { // a launcher has carried the variables here
		return nil
	}
	return o
}

func onOtherMachine(holder filesystem.Holder, held bool) bool {
	return held && holder.ID != "" && !holder.Machine.Same(filesystem.ThisMachine())
}

// has reports whether dir is the outer master's log directory. o may be nil.
func (o *outer) has(dir string) bool {
	if o == nil {
		return false
	}
	ours, _ := os.Stat(dir)
	theirs, _ := os.Stat(o.dir)
	return os.SameFile(ours, theirs)
}

// running is false for a daemon that has outlived its wrapper. Between two leaders the lock is free, but the wrapper still
// holds the buffer file for its job's end.
func (o *outer) running() bool {
	_, held := filesystem.HolderOf(layout.State(o.dir, layout.Lock))
	return held || slices.ContainsFunc(jobBuffers([]string{o.buffers}, o.job), ring.Listed.Owned)
}

// masterName is the worker name for the nested master's own records. A wrapper's "w1" would mix them with a worker's.
func (o *outer) masterName() string {
	if o.wrapper {
		return ownName
	}
	return o.worker
}

// nest joins the outer master's job. Without the leader's settings, the environment has what workers must agree on.
func (m *Master) nest(o *outer) {
	m.outer, m.job = o, o.job
	holder, _ := filesystem.HolderOf(layout.State(m.state.log, layout.Lock))
	leader, published := m.state.settingsOf(holder)
	if published {
		m.adopt(leader)
	}
	m.standby = m.newStandby(leader, func() {})
	close(m.standby.done)
}

// outerJob returns the ID of the job of an outer master that does not share its directory, or "" if it does not answer.
func (m *Master) outerJob() string {
	_ = m.refresh(context.Background(), false)
	return m.collectorStats().Run
}
