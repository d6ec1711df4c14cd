package status

import (
	"slices"
	"strings"
	"testing"
	"time"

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

func TestLiveReadersAreListedOnceForEachStream(t *testing.T) {
	var reports []Report
	stalled := collector.LiveReaderStats{Name: "live-A", Stream: "LOGS@a", HeldMessages: 9, HeldBytes: 900, IdleSeconds: 150, Stalled: true}
	for _, reader := range []collector.LiveReaderStats{
		stalled,
		stalled,
		{Name: "live-B", Stream: "LOGS@b", HeldMessages: 2, HeldBytes: 200, IdleSeconds: 1},
		{Name: "live-C", Stream: "LOGS@c", HeldMessages: 3, HeldBytes: 300, Gone: true},
	} {
		reader.Started = time.Date(2026, 1, 2, 3, 4, 5, 0, time.Local)
		reports = append(reports, NewReport(collector.Stats{
			Stream:      &collector.StreamStats{Name: reader.Stream},
			LiveReaders: []collector.LiveReaderStats{reader},
		}))
	}
	var out strings.Builder
	merged := Merge(reports)
	if err := merged.WriteFullTable(&out); err != nil {
		t.Fatal(err)
	}
	merged.writeConsumerMetrics(&out)
	const table = `

live reader live-A, since 2026-01-02 03:04:05: holds 9 messages (about 900 bytes) in stream LOGS@a; no progress for 2m30s
live reader live-B, since 2026-01-02 03:04:05: holds 2 messages (about 200 bytes) in stream LOGS@b
live reader live-C, since 2026-01-02 03:04:05: holds 3 messages (about 300 bytes) in stream LOGS@c; disconnected

`
	for _, want := range []string{table, "\nlogbraid_live_reader_held_bytes 900\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%s\nwant it to contain\n%s", &out, want)
		}
	}
}
