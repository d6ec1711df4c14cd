//go:build unix

package platform

import "syscall"

var (
	brokenPipeErrors  = []error{syscall.EPIPE, syscall.ECONNRESET} // some shells implement pipes with sockets
	connRefusedErrors = []error{syscall.ECONNREFUSED}
)

func enableEscapes(uintptr) bool { return true }
