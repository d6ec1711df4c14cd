package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// A usage is what some running processes have consumed up to a moment.
type usage struct {
	at      time.Time
	cpu     time.Duration
	written int64 // bytes
}

func readUsage(pids []int) (usage, error) {
	u := usage{at: time.Now()}
	for _, pid := range pids {
		written, err := bytesWritten(pid)
		if err != nil {
			return usage{}, err
		}
		u.written += written
		u.cpu += threadsCPU(pid)
	}
	return u, nil
}

// threadsCPU is the CPU time that the threads of a process have taken so far, by schedstat in proc(5).
func threadsCPU(pid int) (sum time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, name := range threads {
		text, err := os.ReadFile(name)
		if err != nil {
			continue // it has ended
		}
		first, _, _ := strings.Cut(string(text), " ")
		ns, _ := strconv.ParseInt(first, 10, 64)
		sum += time.Duration(ns)
	}
	return sum
}

// bytesWritten returns write_bytes of proc_pid_io(5). Unlike wchar it counts mapped files, and neither sockets nor pipes.
func bytesWritten(pid int) (n int64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), "\nwrite_bytes:")
	_, err = fmt.Sscan(rest, &n)
	return n, err
}

// descendants lists the processes below root.
func descendants(root int) []int {
	children := map[int][]int{}
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, name := range files {
		text, _ := os.ReadFile(name)
		afterName := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
		if len(afterName) < 2 {
			continue // it has ended
		}
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
		parent, _ := strconv.Atoi(string(afterName[1]))
		children[parent] = append(children[parent], pid)
	}
	found := children[root]
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i]]...)
	}
	return found
}
