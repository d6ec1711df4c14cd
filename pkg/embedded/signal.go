package embedded

import (
	"errors"
	"os"
	"reflect"
	"syscall"
)

// isSignal reports whether a context's cause is a signal.
func isSignal(cause error) bool {
	for err := cause; err != nil; err = errors.Unwrap(err) {
		if reflect.TypeOf(err).PkgPath() == "os/signal" { // the cause of signal.NotifyContext; its type is not exported
			return true
		}
	}
	return causedBy(cause, os.Interrupt) || causedBy(cause, syscall.SIGTERM) // publisher.Main
}

// causedBy reports whether a context's cause is sig. signal.NotifyContext gives the signal only as the text of an error,
// so the whole text is compared.
func causedBy(cause error, sig os.Signal) bool {
	for err := cause; err != nil; err = errors.Unwrap(err) {
		if err.Error() == sig.String()+" signal received" {
			return true
		}
	}
	return false
}
