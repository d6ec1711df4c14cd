package platform

import (
	"bytes"
	"os"
	"strconv"
)

// isZombie reads proc_pid_stat(5). The state is that of the main thread, which other threads may outlive.
func isZombie(pid int) bool {
	const state, threads = 0, 17 // counted from the field after the command's name
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	return len(fields) > threads && string(fields[state]) == "Z" && string(fields[threads]) == "1"
}
