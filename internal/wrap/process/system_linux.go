package process

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const ioctlGetTermios = unix.TCGETS

// maxSignal is the highest signal number, SIGRTMAX.
const maxSignal = 64

// waitidInfo is the siginfo_t of waitid(2).
type waitidInfo struct {
	_      [3]int32
	_      [0]uintptr // the union is aligned as a pointer
	pid    int32
	_      uint32
	status int32
	_      [128]byte
}

func waitid(which, id, options int) (info waitidInfo) {
	_ = unix.Waitid(which, id, (*unix.Siginfo)(unsafe.Pointer(&info)), options|unix.WNOHANG, nil) // on error, pid stays 0
	return info
}

// stoppedOnTerminalIO reports, once per stop, whether a child was stopped for using a terminal from the background.
func stoppedOnTerminalIO(pid int) bool {
	sig := syscall.Signal(waitid(unix.P_PID, pid, unix.WSTOPPED).status)
	return sig == syscall.SIGTTIN || sig == syscall.SIGTTOU
}

// findZombie returns the PID of a child that has exited and was not reaped, or 0.
func findZombie() int { return int(waitid(unix.P_ALL, 0, unix.WEXITED|unix.WNOWAIT).pid) }

// makeSignalFatal restores a signal's default action, and reports whether the signal will now kill this process. The Go runtime
// would ignore it or print a stack trace. Core dumps are disabled: the command has written its own, if any.
func makeSignalFatal(sig syscall.Signal) bool {
	_, err := setAction(sig, &sigaction{handler: sigDefault})
	return sig == syscall.SIGKILL || err == nil && unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) == nil
}

// sigaction is the kernel's struct of that name.
type sigaction struct {
	handler uintptr
	Rest    [3]uint64 // flags, restorer and mask
}

// The handlers SIG_DFL and SIG_IGN.
const (
	sigDefault = 0
	sigIgnore  = 1
)

// setAction calls rt_sigaction(2) directly, because os/signal cannot restore a signal's default action. A nil action only
// queries the current one.
func setAction(sig syscall.Signal, action *sigaction) (old sigaction, err error) {
	_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION,
		uintptr(sig), uintptr(unsafe.Pointer(action)), uintptr(unsafe.Pointer(&old)), 8, 0, 0)
	if errno != 0 {
		return old, errno
	}
	return old, nil
}
