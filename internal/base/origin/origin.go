// Package origin tells whether the variables of a wrapper or master were set on this machine. Launchers such as srun copy the
// environment to other machines, where its paths and pipes are missing, or belong to processes that cannot watch this one.
//
// A variable NAME that holds a path has a stamp in NAME_ORIGIN:
//
//	1,BOOT,HOST,MOUNTS,NETWORK,PATH
//
// 1 is the version. BOOT is the kernel's boot ID, and MOUNTS and NETWORK are namespaces; each is empty if unknown.
// PATH repeats the value, so that the stamp is void if a program replaces only the variable.
//
// python/logbraid/_transport/_relay.py has the same rule; a test holds them equal. Outside Linux, Python has no boot ID.
//
// A process on another machine uses neither the inherited relay nor the place for task files. Python's start-up hook does
// nothing there, and setup_logging starts a relay of its own; a Go worker keeps its tasks beside its buffer.
//
// On the wrapper's own machine a process keeps its console output, because a launcher's pipe looks like any other, whose
// reader may need the text.
package origin

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/machine"
)

// The variables that have a stamp, and the suffix of the stamp's name.
const (
	RelayVariable = "_LOGBRAID_RELAY" // the directory of a wrapper's relay
	TasksVariable = "_LOGBRAID_TASKS" // the path prefix of the task files that a master reads
	Suffix        = "_ORIGIN"
)

// StderrVariable identifies the standard error that a wrapper gave its command.
const StderrVariable = "_LOGBRAID_STDERR"

// StdoutVariable is the same for standard output.
const StdoutVariable = "_LOGBRAID_STDOUT"

// ownStderrVariable identifies the pipe to the same relay by which a Python ancestor has replaced that standard error.
const ownStderrVariable = "_LOGBRAID_OWN_STDERR"

const version = "1"

// A Place is where a variable was set, as seen from this process.
type Place int

const (
	// Here is also the place of a variable that is not set, of a local wrapper that has ended, and of one
	// outside this process's sandbox.
	Here Place = iota
	// Hidden means that the directory is not visible to a launcher's task. The kernel, and so the pipes, may be the same.
	Hidden
	// OtherMachine means another kernel. The directory may be visible on a shared file system.
	OtherMachine
)

// Stamp returns the stamp for a variable that this process sets to path.
func Stamp(path string) string {
	s := machine.ThisSite()
	return strings.Join([]string{version, s.Boot, s.Host, s.Mounts, s.Network, path}, ",")
}

// OfRelay returns the place of the wrapper whose variables getenv returns.
func OfRelay(getenv func(string) string) Place {
	return locate(getenv, RelayVariable, getenv(RelayVariable))
}

// RelayDirFromEnv returns the value of RelayVariable if its place is Here, and otherwise "".
func RelayDirFromEnv() string {
	if OfRelay(os.Getenv) != Here {
		return ""
	}
	return os.Getenv(RelayVariable)
}

// TaskPrefixFromEnv returns the value of TasksVariable if its place is Here, and otherwise "".
func TaskPrefixFromEnv() string {
	prefix := os.Getenv(TasksVariable)
	if prefix == "" || locate(os.Getenv, TasksVariable, filepath.Dir(prefix)) != Here {
		return ""
	}
	return prefix
}

// locate returns the place of a variable whose files are in dir.
func locate(getenv func(string) string, variable, dir string) Place {
	stamp := strings.SplitN(getenv(variable+Suffix), ",", 6)
	var ours, theirs machine.Site // without a stamp, no difference is known
	if len(stamp) == 6 && stamp[0] == version && stamp[5] == getenv(variable) {
		ours = machine.ThisSite()
		theirs = machine.Site{Boot: stamp[1], Host: stamp[2], Mounts: stamp[3], Network: stamp[4]}
		if ours.KnownToDiffer(theirs.Machine) {
			return OtherMachine
		}
		if ours.SameMounts(theirs) {
			return Here
		}
	}
	if _, err := os.Lstat(dir); dir == "" || !errors.Is(err, fs.ErrNotExist) {
		return Here
	}
	// Both a sandbox and a launcher may hide the directory. A sandbox's output may be its only way to the log.
	switch {
	case isStderr(getenv(StderrVariable)), isStderr(getenv(ownStderrVariable)):
		return Here
	case !ours.SameNetwork(theirs) && isOffline():
		return Here
	case ours.Host != theirs.Host:
		return Hidden
	case !ours.SameNetwork(theirs), outputHasReader():
		return Here
	}
	return Hidden // as a batch job on the wrapper's node
}

// SupervisorVariable names the outage lock of a master or wrapper to its workers; see package supervision.
const SupervisorVariable = "_LOGBRAID_SUPERVISOR"
