package pymodule

import (
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
)

const (
	// detachedMark is made in the relay's directory by a script that finds its lifeline closed, when it next logs or exits.
	detachedMark = "detached"

	// exitWait is how long a dying process may take from closing its descriptors to its end.
	exitWait = 3 * time.Second
)

// outlivesLifeline reports whether a script has closed its lifeline and kept running, as a daemon does.
func outlivesLifeline(pid int, relayDir string) bool {
	for began := time.Now(); time.Since(began) < exitWait; time.Sleep(5 * time.Millisecond) {
		ended := platform.Ended(pid) // first, since the script makes the mark before it ends
		_, err := os.Stat(filepath.Join(relayDir, detachedMark))
		if ended || err == nil {
			return err == nil
		}
	}
	return true
}
