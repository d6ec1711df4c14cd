package platform

import (
	"bytes"
	"os"
	"strconv"
)

// statFields returns the fields of proc_pid_stat(5) that follow the command's name.
func statFields(pid int) [][]byte {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
}

// isZombie checks the threads too: the state is that of the main thread, which other threads may outlive.
func isZombie(pid int) bool {
	const state, threads = 0, 17
	fields := statFields(pid)
	return len(fields) > threads && string(fields[state]) == "Z" && string(fields[threads]) == "1"
}

// ProcessRuns reports whether a process has not begun to exit. It reports false if unsure.
//
// A dying process closes its descriptors before it becomes a zombie, but gives up its memory before that.
func ProcessRuns(pid int) bool {
	const memorySize = 20
	self, _ := os.Readlink("/proc/self")
	isOurNamespace := self == strconv.Itoa(os.Getpid())
	fields := statFields(pid)
	return isOurNamespace && len(fields) > memorySize && string(fields[memorySize]) != "0"
}

// ProcessStopped reports whether a signal or a debugger has stopped a process.
func ProcessStopped(pid int) bool {
	fields := statFields(pid)
	return len(fields) > 0 && bytes.EqualFold(fields[0], []byte("T"))
}
