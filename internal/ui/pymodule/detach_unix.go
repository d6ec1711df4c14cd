//go:build unix

package pymodule

import "errors"

// startDetached is needed only on Windows. On Unix the module starts the command through a shell.
func startDetached([]uint) error { return errors.ErrUnsupported }
