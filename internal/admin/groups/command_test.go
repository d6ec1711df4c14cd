package groups

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestAnotherCommandsFailedExitIsNew(t *testing.T) {
	const line = `{"time":"2026-03-10T10:00:00.000000000Z","level":"error","logger":%q,"msg":"worker failed","exit_status":1,` +
		`"app":"nightly","worker":%q,"run":"R","seq":1}`
	for _, c := range []struct {
		logger, before, now string
		wantNew             bool
	}{
		{"logbraid", "cleanup", "cleanup backup", true},
		{"logbraid", "cleanup-db1", "backup-db1", true},
		{"logbraid", "cleanup", "cleanup s3sync", true},
		{"logbraid", "cleanup backup", "backup", false},
		{"logbraid", "w1", "w2", false},
		{"logbraid", "trial-7", "trial-8", false},
		{"logbraid", "load-3f9a", "load-c01d", false},
		{"logbraid", "job-c6d24daa-144f-4e98-91e5-6dacb3ee9c08", "job-bc13275d-dbbe-48ed-81a0-b4becbdd4365", false},
		{"logbraid", "sync-1", "sync-feed-1", true},
		{"pool", "cleanup", "backup", false},
	} {
		failures := func(workers string) *Set {
			s := NewSet(record.Warn)
			for _, worker := range strings.Fields(workers) {
				s.Add(fmt.Appendf(nil, line, c.logger, worker))
			}
			return s
		}
		if known, _ := failures(c.before).CompareAndMarkNew(failures(c.now).All()[0]); known == c.wantNew {
			t.Errorf("%+v: got known %v", c, known)
		}
	}
}
