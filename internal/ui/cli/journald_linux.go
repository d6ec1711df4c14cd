package cli

import (
	"fmt"
	"io"
	"os"
	"syscall"
)

// isJournaldFromEnv compares w with the device and inode in JOURNAL_STREAM; see systemd.exec(5). The variable alone proves
// nothing, because a process with a redirected stderr inherits it too.
func isJournaldFromEnv(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil {
		return false
	}
	st := info.Sys().(*syscall.Stat_t)
	return os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}
