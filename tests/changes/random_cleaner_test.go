//go:build unix

package changes

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// cleanInterval is about as long as the compression of one of the test's files.
const cleanInterval = 2 * time.Millisecond

// startCleaner removes temporary files until stopCleaner is called, as a cron job does that deletes *.tmp.
func (n *neighbour) startCleaner() {
	dirs := []string{n.path("."), n.path(".logbraid")}
	stop := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		removed := 0
		for {
			select {
			case <-stop:
				n.w.t.Logf("the neighbour has removed %d temporary files", removed)
				return
			case <-time.After(cleanInterval):
			}
			for _, dir := range dirs {
				removed += removeTemporaryFiles(dir)
			}
		}
	})
	n.stopCleaner = sync.OnceFunc(func() {
		close(stop)
		running.Wait()
	})
	n.w.t.Cleanup(n.stopCleaner)
}

func removeTemporaryFiles(dir string) (removed int) {
	entries, _ := os.ReadDir(dir) // it may have moved
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".tmp") && os.Remove(filepath.Join(dir, entry.Name())) == nil {
			removed++
		}
	}
	return removed
}
