package destination

import (
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// MasterPIDVariable has the process ID of a Go program that has started this one as its worker. A wrapper clears it.
const MasterPIDVariable = "_LOGBRAID_MASTER"

// An Outer is the master on this machine whose WorkerEnv this process has.
type Outer struct {
	Dir       string
	JobID     string // "" if it does not share its directory
	Worker    string // this process's name there
	BufferDir string
	IsWrapper bool // it is a command of logbraid
}

// OuterFromEnv returns nil if there is none.
func OuterFromEnv() *Outer {
	address := os.Getenv("LOGBRAID_NATS_URL_FILE")
	o := &Outer{
		Dir: filepath.Dir(filepath.Dir(address)), JobID: wire.JobFromEnv(nil), Worker: os.Getenv("LOGBRAID_WORKER"),
		BufferDir: os.Getenv("LOGBRAID_BUFFER_DIR"), IsWrapper: os.Getenv(MasterPIDVariable) == "",
	}
	if o.Worker == "" || !natsconn.HasMaster(natsconn.Config{URLFile: address}) {
		return nil
	}
	if OuterMasterIsRemoteFromEnv() { // a launcher has carried the variables here
		return nil
	}
	return o
}

// HasDir reports whether dir is the outer master's log directory. o may be nil.
func (o *Outer) HasDir(dir string) bool { return o != nil && filesystem.SameFile(dir, o.Dir) }

// OuterMasterIsRemoteFromEnv reports whether this process has the variables of a master that runs on another machine, and sees
// its log directory.
func OuterMasterIsRemoteFromEnv() bool {
	address := trimmedEnv("LOGBRAID_NATS_URL_FILE")
	if !natsconn.HasMaster(natsconn.Config{URLFile: address}) {
		return false
	}
	holder, held := filesystem.ReadLockHolder(filepath.Join(filepath.Dir(address), statefile.LockName))
	return held && holder.OnOtherMachine()
}

// isRemoteMasterDirFromEnv reports whether dir is the directory of that master. Records can reach it only through its server.
func isRemoteMasterDirFromEnv(dir string) bool {
	state := filepath.Dir(trimmedEnv("LOGBRAID_NATS_URL_FILE"))
	return filesystem.SameFile(filepath.Join(dir, statefile.DirName), state) && OuterMasterIsRemoteFromEnv()
}
