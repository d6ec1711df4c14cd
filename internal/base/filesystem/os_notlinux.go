//go:build !linux

package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"time"
)

// MountSessionID is available only on Linux.
func MountSessionID(string) string { return "" }

// mountID is available only on Linux.
func mountID(string) string { return "" }

// dropPageCache is implemented only on Linux.
func dropPageCache(*os.File, int64) {}

// MayCopyOnWrite is implemented only on Linux.
func MayCopyOnWrite(string) bool { return false }

// CreateInMemory is available only on Linux.
func CreateInMemory(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// statfsIsNFS is implemented only on Linux.
func statfsIsNFS(string) (bool, error) { return false, nil }

// renameNoReplace is implemented only on Linux.
func renameNoReplace(*os.Root, string, string) error { return errors.ErrUnsupported }

// changeTime is available only on Linux.
func changeTime(fs.FileInfo) time.Time { return time.Time{} }
