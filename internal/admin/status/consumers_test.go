package status

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/collector"
)

func TestMergeListsConsumersOnceForEachStream(t *testing.T) {
	var reports []Report
	for _, stream := range []string{"LOGS@a", "LOGS@a", "LOGS@b"} {
		reports = append(reports, NewReport(collector.Stats{
			Stream:    &collector.StreamStats{Name: stream},
			Consumers: []collector.ConsumerStats{{Name: "etl", Stream: stream}},
		}))
	}
	want := []collector.ConsumerStats{{Name: "etl", Stream: "LOGS@a"}, {Name: "etl", Stream: "LOGS@b"}}
	if got := Merge(reports).Consumers; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
