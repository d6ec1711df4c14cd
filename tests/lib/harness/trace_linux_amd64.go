package harness

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// CanTrace returns nil if Traced works here, and otherwise the reason.
func CanTrace() error { return nil }

// call describes a system call's arguments: which ones hold the file descriptor, the directory descriptor for a relative
// path, the path, and the length of a write.
type call struct {
	name string
	fd   int // argument index, or -1 for none; likewise below
	dir  int
	path int
	size int
}

var calls = map[uint64]call{
	unix.SYS_WRITE:           {"write", 0, -1, -1, 2},
	unix.SYS_PWRITE64:        {"pwrite64", 0, -1, -1, 2},
	unix.SYS_WRITEV:          {"writev", 0, -1, -1, -1},
	unix.SYS_PWRITEV:         {"pwritev", 0, -1, -1, -1},
	unix.SYS_FSYNC:           {"fsync", 0, -1, -1, -1},
	unix.SYS_FDATASYNC:       {"fdatasync", 0, -1, -1, -1},
	unix.SYS_SYNC_FILE_RANGE: {"sync_file_range", 0, -1, -1, -1},
	unix.SYS_FTRUNCATE:       {"ftruncate", 0, -1, -1, -1},
	unix.SYS_FALLOCATE:       {"fallocate", 0, -1, -1, -1},
	unix.SYS_OPENAT:          {"openat", -1, 0, 1, -1},
	unix.SYS_RENAME:          {"rename", -1, -1, 0, -1},
	unix.SYS_RENAMEAT:        {"renameat", -1, 0, 1, -1},
	unix.SYS_RENAMEAT2:       {"renameat2", -1, 0, 1, -1},
	unix.SYS_LINK:            {"link", -1, -1, 0, -1},
	unix.SYS_LINKAT:          {"linkat", -1, 0, 1, -1},
	unix.SYS_SYMLINKAT:       {"symlinkat", -1, 1, 2, -1},
	unix.SYS_UNLINK:          {"unlink", -1, -1, 0, -1},
	unix.SYS_UNLINKAT:        {"unlinkat", -1, 0, 1, -1},
	unix.SYS_MKDIR:           {"mkdir", -1, -1, 0, -1},
	unix.SYS_MKDIRAT:         {"mkdirat", -1, 0, 1, -1},
	unix.SYS_COPY_FILE_RANGE: {"copy_file_range", 2, -1, -1, 4},
	unix.SYS_SENDFILE:        {"sendfile", 0, -1, -1, 3},
	unix.SYS_SPLICE:          {"splice", 2, -1, -1, 4},
}

// syscallStop is the stop signal for a system call under PTRACE_O_TRACESYSGOOD.
const syscallStop = syscall.SIGTRAP | 0x80

const tracedVariable = "BRAIDTEST_TRACED"

// filterIfTraced installs a seccomp filter in a traced role, so that it stops only at the system calls in calls. The role must
// not start processes: they would inherit the filter without a tracer.
func filterIfTraced() error {
	if os.Getenv(tracedVariable) == "" {
		return nil
	}
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // load the call's number
	for number := range calls {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(number), Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRACE})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	return nil
}

// trace is the tracer's role. It runs the job's role as its only child.
func trace(text string) error {
	var job traceJob
	if err := json.Unmarshal([]byte(text), &job); err != nil {
		return fmt.Errorf("read spec: %w", err)
	}
	tr := &tracer{spec: job.Trace, threads: map[int]*thread{}, counted: map[string]bool{}}
	if len(tr.spec.Calls) == 0 {
		tr.spec.Calls = WriteSyscalls
	}
	for _, name := range tr.spec.Calls {
		tr.counted[name] = true
	}
	for i, dir := range tr.spec.Dirs {
		tr.spec.Dirs[i] = filesystem.RealPath(dir) // as the paths in /proc are
	}
	if tr.spec.Report != "" {
		file, err := os.Create(tr.spec.Report)
		if err != nil {
			return fmt.Errorf("create report: %w", err)
		}
		tr.report = json.NewEncoder(file)
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find own binary: %w", err)
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), roleVariable+"="+job.Role, specVariable+"="+string(job.Spec), tracedVariable+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}

	runtime.LockOSThread() // a tracee belongs to the thread that started it
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start traced role: %w", err)
	}
	end, err := tr.run(cmd.Process.Pid)
	if err != nil {
		syscall.Kill(cmd.Process.Pid, syscall.SIGKILL)
		return fmt.Errorf("trace: %w", err)
	}
	if end.Signaled() {
		syscall.Kill(os.Getpid(), end.Signal()) // die of the same signal as the role
		select {}
	}
	os.Exit(end.ExitStatus())
	return nil
}

type tracer struct {
	spec    TraceSpec
	counted map[string]bool
	threads map[int]*thread
	n       int
	report  *json.Encoder
	leader  int
}

// thread is the state of a traced thread between a system call's entry and its exit.
type thread struct {
	fault   Fault
	restore uint64 // the third argument as it was before ShortWrite
}

func (tr *tracer) run(pid int) (syscall.WaitStatus, error) {
	tr.leader = pid
	var ws syscall.WaitStatus
	if _, err := syscall.Wait4(pid, &ws, 0, nil); err != nil {
		return ws, fmt.Errorf("wait for exec: %w", err)
	}
	options := syscall.PTRACE_O_TRACECLONE | syscall.PTRACE_O_TRACESYSGOOD | unix.PTRACE_O_EXITKILL | unix.PTRACE_O_TRACESECCOMP
	if err := syscall.PtraceSetOptions(pid, options); err != nil {
		return ws, fmt.Errorf("set options: %w", err)
	}
	tr.threads[pid] = &thread{}
	if err := syscall.PtraceCont(pid, 0); err != nil {
		return ws, fmt.Errorf("start: %w", err)
	}
	for {
		tid, err := syscall.Wait4(-1, &ws, syscall.WALL, nil)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return ws, fmt.Errorf("wait: %w", err)
		}
		if ws.Exited() || ws.Signaled() {
			delete(tr.threads, tid)
			if tid == pid {
				return ws, nil
			}
			continue
		}
		if !ws.Stopped() {
			continue
		}
		signal, resume := tr.handleStop(tid, ws), syscall.PtraceCont
		if tr.threads[tid].fault != "" {
			resume = syscall.PtraceSyscall // stop again when the call returns
		}
		// The process can be killed at any moment. The call then returns ESRCH, and Wait4 reports the exit.
		if err := resume(tid, signal); err != nil && err != syscall.ESRCH {
			return ws, fmt.Errorf("continue thread: %w", err)
		}
	}
}

// handleStop handles one ptrace stop and returns the signal to deliver.
func (tr *tracer) handleStop(tid int, ws syscall.WaitStatus) int {
	th, known := tr.threads[tid]
	if !known {
		th = &thread{}
		tr.threads[tid] = th
	}
	switch sig := ws.StopSignal(); {
	case ws.TrapCause() == unix.PTRACE_EVENT_SECCOMP:
		tr.enter(tid, th)
		return 0
	case sig == syscallStop:
		tr.leave(tid, th)
		return 0
	case sig == syscall.SIGTRAP: // clone, exec
		return 0
	case sig == syscall.SIGSTOP && !known: // a new thread's initial stop
		return 0
	default:
		return int(sig)
	}
}

func (tr *tracer) enter(tid int, th *thread) {
	var regs syscall.PtraceRegs
	if syscall.PtraceGetRegs(tid, &regs) != nil {
		return
	}
	c, ok := calls[regs.Orig_rax]
	if !ok || !tr.counted[c.name] {
		return
	}
	if c.name == "openat" && !opensForWriting(regs.Rdx) {
		return
	}
	args := [...]uint64{regs.Rdi, regs.Rsi, regs.Rdx, regs.R10, regs.R8, regs.R9}
	path := tr.file(tid, c, args)
	if !tr.inTracedDir(path) {
		return
	}
	tr.n++
	if tr.report != nil {
		t := TracedCall{N: tr.n, Name: c.name, Path: path}
		if c.size >= 0 {
			t.Size = int64(args[c.size])
		}
		tr.report.Encode(t)
	}
	due := tr.n == tr.spec.At || tr.n > tr.spec.At && tr.spec.Always
	if tr.spec.At == 0 || !due {
		return
	}
	switch tr.spec.Fault {
	case KillBefore:
		syscall.Kill(tr.leader, syscall.SIGKILL)
	case KillAfter:
		th.fault = KillAfter
	case Fail:
		regs.Orig_rax = ^uint64(0) // an invalid system call number, so the kernel does nothing
		th.fault = Fail
		syscall.PtraceSetRegs(tid, &regs)
	case ShortWrite:
		if c.name == "write" || c.name == "pwrite64" {
			th.fault, th.restore = ShortWrite, regs.Rdx
			regs.Rdx = max(regs.Rdx/2, 1)
			syscall.PtraceSetRegs(tid, &regs)
		}
	case Delay:
		// This stalls the tracer, and with it every other thread at its next traced call.
		time.Sleep(time.Duration(tr.spec.Delay) * time.Millisecond)
	}
}

func (tr *tracer) leave(tid int, th *thread) {
	fault := th.fault
	th.fault = ""
	if fault == KillAfter {
		syscall.Kill(tr.leader, syscall.SIGKILL)
		return
	}
	var regs syscall.PtraceRegs
	if syscall.PtraceGetRegs(tid, &regs) != nil {
		return
	}
	switch fault {
	case Fail:
		regs.Rax = uint64(-int64(tr.spec.Errno))
	case ShortWrite:
		regs.Rdx = th.restore
	}
	syscall.PtraceSetRegs(tid, &regs)
}

func opensForWriting(flags uint64) bool {
	return flags&(unix.O_WRONLY|unix.O_RDWR|unix.O_CREAT|unix.O_TRUNC) != 0
}

// file returns the path that a call operates on.
func (tr *tracer) file(tid int, c call, args [6]uint64) string {
	if c.fd >= 0 {
		return descriptor(tid, int32(args[c.fd]))
	}
	path := readString(tid, uintptr(args[c.path]))
	if filepath.IsAbs(path) {
		return filepath.Join(filesystem.RealPath(filepath.Dir(path)), filepath.Base(path))
	}
	base := fmt.Sprintf("/proc/%d/cwd", tid)
	if c.dir >= 0 && int32(args[c.dir]) != unix.AT_FDCWD {
		return filepath.Join(descriptor(tid, int32(args[c.dir])), path)
	}
	cwd, err := os.Readlink(base)
	if err != nil {
		return path
	}
	return filepath.Join(cwd, path)
}

func descriptor(tid int, fd int32) string {
	path, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", tid, fd))
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(path, " (deleted)")
}

func (tr *tracer) inTracedDir(path string) bool {
	for _, dir := range tr.spec.Dirs {
		if path == dir || strings.HasPrefix(path, dir+"/") {
			return true
		}
	}
	return false
}

// readString reads a C string out of the tracee's memory.
func readString(tid int, addr uintptr) string {
	var s []byte
	for len(s) < unix.PathMax {
		var word [8]byte
		n, err := syscall.PtracePeekData(tid, addr+uintptr(len(s)), word[:])
		if err != nil || n == 0 {
			return string(s)
		}
		for _, b := range word[:n] {
			if b == 0 {
				return string(s)
			}
			s = append(s, b)
		}
	}
	return string(s)
}
