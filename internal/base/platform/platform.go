// Package platform hides the differences between Unix and Windows for pipes, sockets, terminals and processes.
package platform

import (
	"errors"
	"slices"

	"golang.org/x/term"
)

// IsBrokenPipe reports whether a write failed because the pipe's reader has closed it.
func IsBrokenPipe(err error) bool { return isAny(err, brokenPipeErrors) }

// IsConnRefused reports whether a dial failed with "connection refused".
func IsConnRefused(err error) bool { return isAny(err, connRefusedErrors) }

func isAny(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// EnableEscapes prepares a terminal for colours and cursor movement. It reports false if fd is not a terminal or does not
// support escape sequences.
func EnableEscapes(fd uintptr) bool { return term.IsTerminal(int(fd)) && enableEscapes(fd) }
