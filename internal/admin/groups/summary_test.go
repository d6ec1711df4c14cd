package groups

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSummaryNotesEvictedErrors(t *testing.T) {
	for _, tc := range []struct {
		level   string
		groups  int
		partial bool
	}{{"error", maxGroups, false}, {"error", maxGroups + 1, true}, {"warn", maxGroups + 1, false}} {
		var log strings.Builder
		for i := range tc.groups {
			fmt.Fprintf(&log, `{"time":"2026-01-01T00:00:00.000000000Z","level":%q,"logger":"m%d","msg":"failed",`+
				`"app":"a","worker":"w","run":"RUN0000001","seq":%[2]d}`+"\n", tc.level, i+1)
		}
		dir := t.TempDir()
		testutil.AppendFile(t, filepath.Join(dir, "app.jsonl"), log.String())
		// In virtual time, so that a slow machine cannot reach summaryTimeout.
		synctest.Test(t, func(t *testing.T) {
			list, note, err := SummarizeSince(t.Context(), dir, time.Time{})
			testutil.Must(t, err)
			if len(list) != maxGroups || (note != "") != tc.partial {
				t.Errorf("got %d groups and the note %q, want %d groups for %+v", len(list), note, maxGroups, tc)
			}
		})
	}
}
