// Package origin tells whether the variables of a wrapper or master were set on this machine. Launchers such as srun copy the
// environment to other machines, where its paths and pipes are missing, or belong to processes that cannot watch this one.
//
// A variable NAME that holds a path has a stamp in NAME_ORIGIN:
//
//	1,BOOT,VIEW,PATH
//
// 1 is the version and BOOT the kernel's boot ID, if known. VIEW is the mount namespace, or the host name where there are none.
// PATH repeats the value, because an older wrapper replaces the variable and leaves the stamp.
//
// python/logbraid/_relay.py has the same rule; a test holds them equal.
package origin

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// The variables that have a stamp, and the suffix of the stamp's name.
const (
	RelayVariable = "_LOGBRAID_RELAY" // the directory of a wrapper's relay
	TasksVariable = "_LOGBRAID_TASKS" // the path prefix of the task files that a master reads
	Suffix        = "_ORIGIN"
)

// StderrVariable identifies the standard error that a wrapper gave its command.
const StderrVariable = "_LOGBRAID_STDERR"

// ownStderrVariable identifies the pipe to the same relay by which a Python ancestor has replaced that standard error.
const ownStderrVariable = "_LOGBRAID_OWN_STDERR"

const version = "1"

// A Place is where a variable was set, as seen from this process.
type Place int

const (
	// Here is also the place of a variable that is not set, of a local wrapper that has ended, and of one that
	// reads this process's standard error with no launcher in between.
	Here Place = iota
	// Hidden means that the directory is not visible, as with a private /tmp. The kernel, and so the pipes, may be the same.
	Hidden
	// OtherMachine means another kernel. The directory may be visible on a shared file system.
	OtherMachine
)

// Stamp returns the stamp for a variable that this process sets to path.
func Stamp(path string) string {
	boot, view := here()
	return strings.Join([]string{version, boot, view, path}, ",")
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
	stamp := strings.SplitN(getenv(variable+Suffix), ",", 4)
	if len(stamp) == 4 && stamp[0] == version && stamp[3] == getenv(variable) {
		boot, view := here()
		theirBoot, theirView := stamp[1], stamp[2]
		if boot != "" && theirBoot != "" && boot != theirBoot {
			return OtherMachine
		}
		if view == theirView {
			return Here
		}
	}
	if _, err := os.Lstat(dir); dir == "" || !errors.Is(err, fs.ErrNotExist) {
		return Here
	}
	if isStderr(getenv(StderrVariable)) || isStderr(getenv(ownStderrVariable)) { // a sandbox, which may have no other way to the log
		return Here
	}
	return Hidden
}

func here() (boot, view string) {
	machine := filesystem.ThisMachine()
	namespace, _ := os.Readlink("/proc/self/ns/mnt")
	return machine.Boot, cmp.Or(namespace, machine.Host)
}
