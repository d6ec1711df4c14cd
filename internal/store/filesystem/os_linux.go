package filesystem

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Boot is the system's boot id and the mount's id, which is another one after each mount (STATX_MNT_ID_UNIQUE, Linux 6.8).
func (OS) Boot(path string) string {
	const mountIDUnique = 0x4000
	var st unix.Statx_t
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || unix.Statx(unix.AT_FDCWD, path, 0, mountIDUnique, &st) != nil || st.Mask&mountIDUnique == 0 {
		return ""
	}
	return fmt.Sprintf("%s/%d", strings.TrimSpace(string(id)), st.Mnt_id)
}

// largeFile is from which size on a log file's pages are forgotten. Smaller ones stay in memory for those who read them.
const largeFile = 32 << 20

// forgetPages gives back the memory that the kernel keeps of a large file that is on the disk, so that it need not look for new memory for
// each write. In a virtual machine that is a third of the work.
func forgetPages(f *os.File) {
	info, err := f.Stat()
	if err != nil || info.Size() < largeFile {
		return
	}
	if c, err := f.SyscallConn(); err == nil {
		_ = c.Control(func(fd uintptr) { _ = unix.Fadvise(int(fd), 0, 0, unix.FADV_DONTNEED) })
	}
}
