package process

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// A group is a job object, which holds a command and its descendants as a process group does elsewhere. It lacks
// JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, since workers outlive a master that is killed.
type group struct {
	leader *os.Process
	job    windows.Handle // 0: the command has none of its own
}

var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// ownGroup has the command start suspended, so that it has no child before it is in its job.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
}

// startGroup starts cmd.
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
		g.job = newJob(windows.Handle(process))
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

// newJob returns 0 where a job around ours allows no other. The command then runs without one.
func newJob(process windows.Handle) windows.Handle {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK // a daemon may leave, as with setsid
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil || windows.AssignProcessToJobObject(job, process) != nil {
		_ = windows.CloseHandle(job)
		return 0
	}
	return job
}

// signal ends all processes when told to kill. Other signals cannot be sent.
func (g group) signal(sig os.Signal) error {
	switch {
	case sig != os.Kill:
		return nil
	case g.job != 0:
		return os.NewSyscallError("TerminateJobObject", windows.TerminateJobObject(g.job, 1))
	}
	_ = g.leader.Kill() // it may have ended
	return nil
}

func (g group) close() {
	if g.job != 0 {
		_ = windows.CloseHandle(g.job)
	}
}
