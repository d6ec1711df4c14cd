//go:build unix

package filesystem

import (
	"io/fs"
	"os"
	"syscall"
)

// NoFollow is a flag of OpenFile: a symbolic link at the end of the path is not followed.
const NoFollow = syscall.O_NOFOLLOW

func openFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag, mode)
}

func lstat(path string) (fs.FileInfo, error) { return os.Lstat(path) }

// On Unix an open file can always be renamed or removed, so these are trivial.

func retryWhileOpen(do func() error) error { return do() }

func unlink(name string, _ func(from, to string) error, remove func(string) error) error {
	return remove(name)
}

func renameBlocked(path string) bool { return isMountPoint(path) }
