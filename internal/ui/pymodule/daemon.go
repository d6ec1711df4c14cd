package pymodule

import (
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
)

const (
	// detachedMark is a file in the relay's directory. A script creates it if it finds its lifeline closed when it next logs
	// or exits.
	detachedMark = "detached"

	// exitWait is how long a dying process may take to exit after closing its descriptors.
	exitWait = 3 * time.Second
)

// outlivesLifeline reports whether a script has closed its lifeline and kept running, as a daemon does.
func outlivesLifeline(pid int, relayDir string) bool {
	for began := time.Now(); time.Since(began) < exitWait; time.Sleep(5 * time.Millisecond) {
		ended := platform.Ended(pid) // check this first, since the script creates the mark before it exits
		_, err := os.Stat(filepath.Join(relayDir, detachedMark))
		if ended || err == nil {
			return err == nil
		}
	}
	return true
}
