package relay

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/worker/output"
)

// inheritedStatus lists how the lines of proc_pid_status(5) begin that a child inherits.
var inheritedStatus = []string{"Umask", "Uid", "Gid", "Groups", "Cap", "NoNewPrivs", "Seccomp", "Cpus_allowed", "Mems_allowed"}

// inheritedState describes what a relay would inherit if this goroutine started one now. It returns "" if the kernel does not
// show that. A relay has a session and a process group of its own, and drops the descriptors that it inherits by accident.
func inheritedState() string {
	const self = "/proc/thread-self/" // a locked thread may have entered another namespace
	status, _ := os.ReadFile(self + "status")
	if !strings.Contains(string(status), "\nUmask:") { // since Linux 4.7
		return ""
	}
	priority, _ := unix.Getpriority(unix.PRIO_PROCESS, 0)
	state := fmt.Appendln(nil, priority, strings.Join(os.Environ(), "\x00"))
	for line := range strings.Lines(string(status)) {
		for _, prefix := range inheritedStatus {
			if strings.HasPrefix(line, prefix) {
				state = append(state, line...)
			}
		}
	}
	// A kernel without one of these files lacks the feature too.
	for _, name := range []string{"limits", "cgroup", "oom_score_adj", "attr/current"} {
		text, _ := os.ReadFile(self + name)
		state = fmt.Appendf(state, "%s\n", text)
	}
	for _, name := range []string{"cwd", "root", "ns/mnt", "ns/net", "ns/uts", "ns/pid_for_children", "ns/user"} {
		var st syscall.Stat_t
		err := syscall.Stat(self+name, &st)
		state = fmt.Appendln(state, st.Dev, st.Ino, err)
	}
	return string(state)
}

// replySocket replaces os.Pipe for the replies of a pool's relay. In the other direction it carries the ends of later commands.
func replySocket() (ours, theirs *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	err = errors.Join(unix.SetNonblock(fds[0], true), unix.SetsockoptInt(fds[1], unix.SOL_SOCKET, unix.SO_PASSCRED, 1))
	return os.NewFile(uintptr(fds[0]), "replies"), os.NewFile(uintptr(fds[1]), "replies"), err
}

// sendEnds sends a command's ends to an idle relay.
func sendEnds(socket *os.File, ends []output.ReadEnd) (err error) {
	var fds []int
	for _, e := range ends {
		fds = append(fds, int(e.File.Fd()))
	}
	conn, _ := socket.SyscallConn() // fails only for nil
	closedErr := conn.Control(func(fd uintptr) {
		err = unix.Sendmsg(int(fd), []byte{0}, unix.UnixRights(fds...), nil, unix.MSG_NOSIGNAL)
	})
	return errors.Join(closedErr, err)
}

// receiveEnds returns the n files of sendEnds. It returns nil after a failure, and the relay must then exit.
//
// The request of a command names files to read and to write. So the relay does not leave it to a supervisor that has dropped its
// privileges to replace the relay: the kernel reports the sender, which must still be the relay's user.
func receiveEnds(socket *os.File, n int) (files []*os.File) {
	control := make([]byte, unix.CmsgSpace(unix.SizeofUcred)+unix.CmsgSpace(4*n))
	_, size, _, _, _ := unix.Recvmsg(int(socket.Fd()), make([]byte, 1), control, unix.MSG_CMSG_CLOEXEC|unix.MSG_DONTWAIT)
	messages, _ := unix.ParseSocketControlMessage(control[:max(size, 0)])
	if len(messages) != 2 {
		return nil
	}
	sender, err := unix.ParseUnixCredentials(&messages[0])
	fds, _ := unix.ParseUnixRights(&messages[1])
	isOurUser := err == nil && int(sender.Uid) == os.Getuid() && int(sender.Gid) == os.Getgid()
	if !isOurUser || len(fds) != n {
		return nil
	}
	for _, fd := range fds {
		files = append(files, os.NewFile(uintptr(fd), "output"))
	}
	return files
}

// openDescriptors returns the descriptors of this process, or nil if it cannot list them.
func openDescriptors() (fds []int) {
	entries, _ := os.ReadDir("/proc/self/fd")
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		fds = append(fds, fd)
	}
	return fds
}

// dropStrayDescriptors replaces with standard input, which is /dev/null, the descriptors that the relay has inherited beyond
// its n files, because they lack close-on-exec. A relay that outlives its command would keep a lock held, or the reader of a
// pipe waiting.
func dropStrayDescriptors(n int) {
	for _, fd := range openDescriptors() {
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags == 0 && fd >= firstInheritedFD+n {
			_ = unix.Dup3(0, fd, 0) // both are open
		}
	}
}
