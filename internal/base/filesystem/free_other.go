//go:build !linux && !darwin && !windows

package filesystem

import "errors"

// FreeSpace is not supported on this system.
func FreeSpace(string) (uint64, error) { return 0, errors.ErrUnsupported }
