package task

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const workerPrefix = "worker-"

// NoteWorker tells the relay with this directory of a run that publishes by itself, and how many records it has dropped.
func NoteWorker(relayDir, run string, dropped uint64) {
	if relayDir != "" {
		_ = os.WriteFile(filepath.Join(relayDir, workerPrefix+run), strconv.AppendUint(nil, dropped, 10), 0o600)
	}
}

// ReadWorkers returns what NoteWorker has stored, by run.
func ReadWorkers(relayDir string) map[string]uint64 {
	workers := map[string]uint64{}
	entries, _ := os.ReadDir(relayDir)
	for _, e := range entries {
		if run, ok := strings.CutPrefix(e.Name(), workerPrefix); ok {
			text, _ := os.ReadFile(filepath.Join(relayDir, e.Name()))
			workers[run], _ = strconv.ParseUint(string(text), 10, 64)
		}
	}
	return workers
}
