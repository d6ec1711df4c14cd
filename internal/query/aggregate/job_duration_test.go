package aggregate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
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

func TestJobDurationIsNotAggregatedWithOtherDurations(t *testing.T) {
	const leftOut, matches = "left out the", "end record matches"
	log := logOf(t, requestsAndEnds())
	for _, tt := range []struct {
		where, compute, funcs, by string
		rows, note                string
	}{
		{"", "", "avg(duration_ms),max(duration_ms),p99(number(duration_ms))", "", "[[20 30 30]]", leftOut},
		{"", "", "count,count(duration_ms),distinct(duration_ms),first(duration_ms),last(duration_ms),max(seq)", "", "[[5 3 3 10 30 5]]", leftOut},
		{"", "", "sum(duration_ms)/count(duration_ms)", "", "[[20]]", leftOut},
		{"", "", "max(duration_ms)", "app", `[["http" 30] ["logbraid" null]]`, leftOut},
		{"logger=logbraid", "", "max(duration_ms)", "level", `[["error" 15] ["info" 3751]]`, ""},
		{"", "", "min(duration_ms)", "level", `[["error" null] ["info" 10]]`, leftOut},
		{"", "", "count,max(duration_ms)", "bucket(duration_ms,100)", "[[0 3 30] [null 2 null]]", leftOut},
		{"", "", "count", "app,bucket(duration_ms,100)", `[["http" 0 3] ["logbraid" null 2]]`, leftOut},
		{"logger=logbraid", "", "sum(duration_ms),first(duration_ms)", "", "[[3766 15]]", ""},
		{"", "twice=duration_ms*2", "avg(twice)", "", "[[40]]", leftOut},
		{"", "", "count", "", "[[5]]", ""},
		{"duration_ms>1000", "", "count", "", "[[1]]", matches},
		{"twice>1000", "twice=duration_ms*2", "count", "", "[[1]]", matches},
		{"", "", "count_if(duration_ms>1000)", "", "[[1]]", matches},
		{"duration_ms>15 and logger!=logbraid", "", "count", "", "[[2]]", ""},
	} {
		where := filter.Spec{Filters: slices.DeleteFunc([]string{tt.where}, func(s string) bool { return s == "" }), Compute: strings.Fields(tt.compute)}
		r := runQuery(t, log, where, Spec{Funcs: []string{tt.funcs}, By: strings.Fields(tt.by)})
		rows, notes := fmt.Sprintf("%s", r.Rows), strings.Join(r.Notes, "\n")
		if rows != tt.rows || len(r.Notes) != min(1, len(tt.note)) || !strings.Contains(notes, tt.note) {
			t.Errorf("%+v: got %s, %q", tt, rows, notes)
		}
	}
}

func TestJobDurationIsAggregatedIfTheProgramHasNone(t *testing.T) {
	log := logOf(t, append(withX("1 2"), requestsAndEnds()[4]))
	r := runQuery(t, log, filter.Spec{}, Spec{Funcs: []string{"max(duration_ms)"}, By: []string{"app"}})
	if got, want := fmt.Sprintf("%s", r.Rows), `[["a" null] ["logbraid" 3751]]`; got != want || len(r.Notes) > 0 {
		t.Errorf("got %s and the notes %q, want %s and none", got, r.Notes, want)
	}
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
