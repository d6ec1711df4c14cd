//go:build unix

package platform

import "syscall"

var (
	brokenPipe = []error{syscall.EPIPE, syscall.ECONNRESET} // some shells implement pipes with sockets
	refused    = []error{syscall.ECONNREFUSED}
)

func enableEscapes(uintptr) bool { return true }
