//go:build !linux

package task

import (
	"errors"
	"os"
)

// lockFile needs Linux, where a mapping holds the lock.
func lockFile(*os.File) error { return errors.ErrUnsupported }

func isLocked(*os.File) bool { return false }
