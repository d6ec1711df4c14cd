package aggregate

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// requestsAndEnds returns requests of 10, 20 and 30 ms between the end records of two jobs.
func requestsAndEnds() (lines []string) {
	for i, r := range []struct {
		level, logger, msg string
		ms                 int
	}{
		{"error", "logbraid", "logbraid job died", 15},
		{"info", "http", "request", 10}, {"info", "http", "request", 20}, {"info", "http", "logbraid job ended", 30},
		{"info", "logbraid", "logbraid job ended", 3751},
	} {
		lines = append(lines, fmt.Sprintf(`{"time":"2026-03-11T10:00:0%d.000000000Z","level":%q,"logger":%q,"msg":%q,"duration_ms":%d,`+
			`"app":%[3]q,"worker":"w","run":"R","seq":%[6]d}`, i, r.level, r.logger, r.msg, r.ms, i+1))
	}
	return lines
}

func TestTopRanksJobDurationOnlyAsFallback(t *testing.T) {
	all := requestsAndEnds()
	for _, tt := range []struct {
		lines []string
		want  string
		notes int
	}{{all, "30 20 ", 1}, {all[1:4], "30 20 ", 0}, {[]string{all[0], all[4]}, "3751 15 ", 0}} {
		top, _ := NewTop("duration_ms", 2, false)
		top.SeparateJobDuration(nil)
		for _, line := range tt.lines {
			top.Add([]byte(line))
		}
		lines, _, notes := top.Result()
		got := ""
		for _, line := range lines {
			got += string(jsonline.Lookup(line, "duration_ms")) + " "
		}
		if got != tt.want || len(notes) != tt.notes || top.MissingFields() != nil {
			t.Errorf("got %s, %q, absent %q; want %s", got, notes, top.MissingFields(), tt.want)
		}
	}
}
