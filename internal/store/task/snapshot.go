package task

import (
	"encoding/json"
	"os"

	"github.com/logbraid/logbraid/internal/base/statefile"
)

// A snapshot holds the tasks of the processes that cannot map a file next to their relay's buffer, as the relay last saw
// them. It is JSON, in *.ring.snapshot.tasks. It also covers a process that found no room for its own *.ring.PID.tasks.
type snapshot struct {
	Version int     `json:"version"`
	Tables  []Table `json:"processes"`
}

const snapshotVersion = 1

func snapshotPath(buffer string) string { return buffer + ".snapshot" + keptSuffix }

// SaveSnapshot replaces the snapshot next to a buffer file. Without tables, or after an error, there is none: the old one
// would list tasks that have ended.
func SaveSnapshot(buffer string, tables []Table) error {
	text, err := json.Marshal(snapshot{snapshotVersion, tables})
	if err == nil && len(tables) > 0 {
		err = statefile.SaveUnsynced(snapshotPath(buffer), text, 0o600)
	}
	if err != nil || len(tables) == 0 {
		_ = os.Remove(snapshotPath(buffer))
	}
	return err
}

// readSnapshot returns nil if the file is missing, damaged or of a later version.
func readSnapshot(buffer string) []Table {
	var s snapshot
	if _, err := statefile.Load(snapshotPath(buffer), snapshotVersion, &s); err != nil {
		return nil
	}
	return s.Tables
}
