package process

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A container is a PID namespace whose first process is this one or its parent. When that process exits, the kernel kills all others,
// even a relay that still has records to deliver. So the processes that a command leaves behind are killed first.
//
// The command gets no process group for that purpose, since the leader of a group cannot call setsid.
type container struct {
	command *exec.Cmd
	outputs []os.FileInfo         // the command's streams that the relay reads
	earlier map[int]processStatus // the processes from before the command's start
}

// A processStatus has the fields of proc_pid_stat(5) that show where a process comes from.
type processStatus struct{ parent, group, session int }

// containerInits are the first processes that exit with their command. Docker and Podman start one of them for --init.
var containerInits = []string{"docker-init", "podman-init", "catatonit", "tini", "tini-static", "dumb-init"}

// findContainer returns nil if there is no container. Call it just before cmd starts.
func findContainer(cmd *exec.Cmd) *container {
	if os.Getpid() != 1 && os.Getppid() != 1 {
		return nil
	}
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) { // the PIDs in /proc are another namespace's
		return nil
	}
	c := &container{command: cmd, earlier: listProcesses()}
	for _, stream := range []any{cmd.Stdout, cmd.Stderr} {
		if f, ok := stream.(*os.File); ok && f != os.Stdout && f != os.Stderr {
			info, _ := f.Stat() // nil matches no file
			c.outputs = append(c.outputs, info)
		}
	}
	return c
}

// endsWithUs reports whether the container ends when this process exits. stopped means that the command was told to terminate.
func (c *container) endsWithUs(stopped bool) bool {
	if c == nil || os.Getpid() == 1 {
		return c != nil
	}
	for pid, p := range c.earlier {
		if p.parent == 1 && pid < os.Getpid() { // that is the first process's command, and we are only an orphan
			return false
		}
	}
	args, _ := os.ReadFile("/proc/1/cmdline")
	program, _, _ := strings.Cut(string(args), "\x00")
	// An entry point's script may go on after its command, unless it has passed on a stop.
	isOurEntryPoint := strings.HasSuffix(string(args), "\x00"+strings.Join(os.Args, "\x00")+"\x00")
	return slices.Contains(containerInits, filepath.Base(program)) || stopped && isOurEntryPoint
}

// killLeftovers kills the descendants of the command, which has exited. Like the kernel it sends no TERM: a process could begin to
// save its state, and would be killed halfway.
func (c *container) killLeftovers() {
	all := listProcesses()
	var leftovers []int // all are found first, because a killed process no longer shows its streams
	for pid := range all {
		if c.isLeftover(pid, all) {
			leftovers = append(leftovers, pid)
		}
	}
	for _, pid := range leftovers {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

// isLeftover reports whether a process is known to descend from the command. The first process adopts the command's orphans, but also
// those of "docker exec" and of containers that share the namespace. Those have other sessions, groups and streams.
func (c *container) isLeftover(pid int, all map[int]processStatus) bool {
	p, exists := all[pid]
	if _, isEarlier := c.earlier[pid]; isEarlier || !exists {
		return false
	}
	if p.parent != 1 {
		return c.isLeftover(p.parent, all)
	}
	command := c.command.Process.Pid
	isInItsGroup := p.group == syscall.Getpgrp() || p.group == command
	return isInItsGroup || p.session == command || c.hasOutput(pid, 1) || c.hasOutput(pid, 2)
}

func (c *container) hasOutput(pid, fd int) bool {
	info, _ := os.Stat(fmt.Sprintf("/proc/%d/fd/%d", pid, fd)) // it fails for another user's process
	return slices.ContainsFunc(c.outputs, func(output os.FileInfo) bool { return os.SameFile(info, output) })
}

func listProcesses() map[int]processStatus {
	all := map[int]processStatus{}
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, path := range paths {
		stat, _ := os.ReadFile(path) // the process may have exited
		afterName := stat[bytes.LastIndexByte(stat, ')')+1:]
		var p processStatus
		if _, err := fmt.Sscan(string(afterName), new(string), &p.parent, &p.group, &p.session); err == nil {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			all[pid] = p
		}
	}
	return all
}
