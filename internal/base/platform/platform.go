// Package platform answers questions about pipes, sockets and terminals that Unix and Windows answer differently.
package platform

import (
	"errors"
	"slices"

	"golang.org/x/term"
)

// IsBrokenPipe reports whether a write has failed because nobody reads the pipe any more.
func IsBrokenPipe(err error) bool { return isAny(err, brokenPipe) }

// IsRefused reports whether a dial has failed because nobody listens at the address.
func IsRefused(err error) bool { return isAny(err, refused) }

func isAny(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// EnableEscapes prepares a terminal for colours and cursor movement. It reports false if fd is no terminal, or cannot do that.
func EnableEscapes(fd uintptr) bool { return term.IsTerminal(int(fd)) && enableEscapes(fd) }
