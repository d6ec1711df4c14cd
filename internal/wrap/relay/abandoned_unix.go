//go:build unix

package relay

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/machine"
)

// A killed relay leaves its directory behind, and a later relay removes it. A free lock alone is no proof of death: the
// owner may be about to lock it, or hold a lock that is invisible here, on another machine or mount. So once a relay has
// the lock, it writes a stamp that says where that lock is visible.
//
// A directory from another machine or an earlier boot stays. So does one with a credentials file, which a command that
// is still running may need. On Windows no abandoned directory is removed.

// maxSweptEntries bounds the delay that a crowded temporary directory adds to a command's start.
const maxSweptEntries = 10_000

// stampAndSweep stamps the directory, and removes the abandoned ones next to it. After a failure a directory merely stays.
func (s *scratchDir) stampAndSweep() {
	var st syscall.Stat_t
	if s.lock == nil || syscall.Stat(s.path, &st) != nil {
		return
	}
	stamp := fmt.Sprintf("1 machine=%s device=%d\n", machine.This().ID(), st.Dev)
	_ = os.WriteFile(filepath.Join(s.path, stampFile), []byte(stamp), 0o600)

	parent, err := os.Open(filepath.Dir(s.path))
	if err != nil {
		return
	}
	defer parent.Close()
	names, _ := parent.Readdirnames(maxSweptEntries)
	for _, name := range names {
		if strings.HasPrefix(name, scratchPrefix) && name != filepath.Base(s.path) {
			removeIfAbandoned(filepath.Join(parent.Name(), name), stamp)
		}
	}
}

// removeIfAbandoned removes a directory of this user that has the given stamp and is not locked.
func removeIfAbandoned(path, stamp string) {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return
	}
	defer dir.Close()
	var st syscall.Stat_t
	if syscall.Fstat(int(dir.Fd()), &st) != nil || int(st.Uid) != os.Geteuid() {
		return
	}
	// The stamp is read first, so that this never takes the lock away from a relay that is starting.
	found, _ := os.ReadFile(filepath.Join(path, stampFile))
	if string(found) != stamp {
		return
	}
	if locked, _ := filesystem.PlainLock.Try(dir, true); locked {
		_ = os.RemoveAll(path)
	}
}
