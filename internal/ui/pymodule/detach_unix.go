//go:build unix

package pymodule

import "errors"

// startAgain is for Windows. Here the module starts the command through a shell.
func startAgain([]uint) error { return errors.ErrUnsupported }
