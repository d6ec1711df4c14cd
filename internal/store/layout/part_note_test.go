package layout

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

func TestPartNote(t *testing.T) {
	moved := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	fromRetired := []verdict.EarlierLog{{ID: "retired", Location: "h:/r", Until: moved}}
	dirs := map[string]verdict.Part{
		"whole":   {},
		"low":     {PartitionCount: 4, Partitions: []int{0, 1}, FormerPartitions: []int{2, 3}},
		"high":    {PartitionCount: 4, Partitions: []int{2, 3}},
		"retired": {PartitionCount: 2, FormerPartitions: []int{0, 1}},
		"heir":    {PartitionCount: 1, Partitions: []int{0}, Earlier: fromRetired},
		"half":    {PartitionCount: 1, Partitions: []int{0}, Pair: "LOGS@a"},
		"web":     {Apps: []string{"web"}},
		"etl":     {Apps: []string{"etl"}},
	}
	for _, tt := range []struct {
		given    string
		question Question
		want     string
	}{
		{"", Question{}, ""},
		{"whole", Question{}, ""},
		{"low high", Question{}, ""},
		{"low", Question{}, "it covers partitions 0-1 of 4, and had 2-3 until a handover"},
		{"high high", Question{Apps: []string{"etl"}}, "it covers partitions 2-3 of 4"},
		{"high whole", Question{}, "it covers partitions 2-3 of 4, besides a log that records no partitions"},
		{"retired", Question{}, "it covers none of 2 partitions, and had 0-1 until a handover"},
		{"retired heir", Question{}, ""},
		{"heir", Question{Since: moved}, "earlier records of its partitions went to retired in h:/r"},
		{"heir", Question{Since: moved.Add(time.Second)}, ""},
		{"heir", Question{Live: true}, ""},
		{"half half", Question{}, "it has one half of the failover pair LOGS@a"},
		{"half", Question{Live: true}, ""},
		{"etl", Question{Apps: []string{"etl", "web"}}, "it covers the app etl"},
		{"etl", Question{Apps: []string{"etl"}}, ""},
		{"etl web", Question{}, "this may be only part of the log: it covers the apps etl, web"},
		{"etl web", Question{Apps: []string{"etl", "web"}}, ""},
		{"etl whole", Question{}, ""},
	} {
		var parts []verdict.Part
		for name := range strings.FieldsSeq(tt.given) {
			part := dirs[name]
			part.ID = name
			parts = append(parts, part)
		}
		if got := strings.TrimPrefix(PartNote(parts, tt.question), "this is only part of the log: "); got != tt.want {
			t.Errorf("%q, %+v: got %q, want %q", tt.given, tt.question, got, tt.want)
		}
	}
}
