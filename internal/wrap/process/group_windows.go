package process

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// A group is a job object, which contains a command and its descendants like a Unix process group. It does not set
// JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, because workers must outlive a killed master.
type group struct {
	leader    *os.Process
	jobObject windows.Handle // 0 if the command has no job object of its own
}

var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// setNewGroup makes the command start suspended, so that it cannot create a child before it is assigned to its job object.
func setNewGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
}

// startGroup starts cmd. After setNewGroup, it also assigns it to a new job object and resumes it.
func startGroup(cmd *exec.Cmd) (group, error) {
	if err := cmd.Start(); err != nil {
		return group{}, err
	}
	g := group{leader: cmd.Process}
	if cmd.SysProcAttr == nil || cmd.SysProcAttr.CreationFlags&windows.CREATE_SUSPENDED == 0 {
		return g, nil
	}
	var status uintptr
	err := cmd.Process.WithHandle(func(process uintptr) {
		g.jobObject = newJobObject(windows.Handle(process))
		status, _, _ = resumeProcess.Call(process)
	})
	if err == nil && windows.NTStatus(status) != windows.STATUS_SUCCESS {
		err = os.NewSyscallError("NtResumeProcess", windows.NTStatus(status))
	}
	if err != nil {
		g.close()
		return group{}, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	return g, nil
}

// newJobObject assigns process to a new job object. It returns 0 if that fails, as when an enclosing job forbids nesting. The
// command then runs without one.
func newJobObject(process windows.Handle) windows.Handle {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK // a daemon may leave, as with setsid
	_, err = windows.SetInformationJobObject(
		job,
		windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)),
		uint32(unsafe.Sizeof(limits)),
	)
	if err != nil || windows.AssignProcessToJobObject(job, process) != nil {
		_ = windows.CloseHandle(job)
		return 0
	}
	return job
}

// signal terminates all processes of the group if sig is os.Kill. Other signals cannot be sent, and are ignored.
func (g group) signal(sig os.Signal) error {
	switch {
	case sig != os.Kill:
		return nil
	case g.jobObject != 0:
		return os.NewSyscallError("TerminateJobObject", windows.TerminateJobObject(g.jobObject, 1))
	}
	_ = g.leader.Kill() // it may have exited
	return nil
}

func (g group) close() {
	if g.jobObject != 0 {
		_ = windows.CloseHandle(g.jobObject)
	}
}
