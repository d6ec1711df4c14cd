//go:build !linux && !darwin && !windows

package filesystem

import "errors"

// Free is not supported on this system.
func Free(string) (uint64, error) { return 0, errors.ErrUnsupported }
