package status

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
)

func TestTableShowsSizeLimitAndOldestRecord(t *testing.T) {
	oldest := time.Date(2026, 1, 2, 3, 4, 5, 0, time.Local)
	a := NewReport(collector.Stats{Log: collector.LogStats{Bytes: 3 << 20, Keep: "30d 1GiB", Oldest: oldest.Add(time.Hour)}})
	b := NewReport(collector.Stats{Log: collector.LogStats{Bytes: 1 << 19, Oldest: oldest}})
	for want, reports := range map[string][]Report{
		"log files: 3.0 MiB, limit 30d 1GiB, oldest record 2026-01-02 04:04:05\n":           {a},
		"log files: 0.5 MiB, LOGBRAID_KEEP is not set, oldest record 2026-01-02 03:04:05\n": {b},
		"log files: 3.5 MiB, limit 30d 1GiB + none, oldest record 2026-01-02 03:04:05\n":    {a, b},
	} {
		var table strings.Builder
		if err := Merge(reports).WriteTable(&table); err != nil || !strings.Contains(table.String(), want) {
			t.Errorf("got %v and\n%s\nwant %q", err, &table, want)
		}
	}
}
