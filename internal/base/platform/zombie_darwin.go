package platform

import "golang.org/x/sys/unix"

// SZOMB and P_WEXIT of <sys/proc.h>
const zombie, exiting = 5, 0x2000

func isZombie(pid int) bool {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return err == nil && info.Proc.P_stat == zombie
}

// ProcessRuns reports whether a process has not begun to exit. It reports false if unsure.
func ProcessRuns(pid int) bool {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return pid > 0 && err == nil && info.Proc.P_stat != zombie && info.Proc.P_flag&exiting == 0
}
