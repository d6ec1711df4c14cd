package aggregate

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/filter"
)

func TestAggregatesCoverTheProgramsRecords(t *testing.T) {
	const leftOut, matches = "left out logbraid's own", "end record matches"
	log := logOf(t, requestsAndEnds())
	for _, tt := range []struct {
		where, compute, funcs, by string
		rows, note                string
	}{
		{"", "", "count,distinct(app)", "", "[[3 1]]", ""},
		{"", "", "avg(duration_ms),max(duration_ms),p99(number(duration_ms))", "", "[[20 30 30]]", ""},
		{"", "", "count(duration_ms),distinct(duration_ms),first(duration_ms),last(duration_ms)", "", "[[3 3 10 30]]", ""},
		{"", "", "count,max(duration_ms)", "app,bucket(duration_ms,100)", `[["http" 0 3 30]]`, ""},
		{"", "twice=duration_ms*2", "avg(twice)", "", "[[40]]", ""},
		{"duration_ms>1000", "", "count", "", "[[0]]", leftOut},
		{"", "", "count_if(duration_ms>1000)", "", "[[0]]", ""},

		// Warnings and errors count where levels matter, without their figures.
		{"level>=error", "", "count", "", "[[1]]", ""},
		{"died", "", "count", "", "[[1]]", ""},
		{"", "", "share(level>=error)", "", "[[0.25]]", ""},
		{"", "", "count,min(duration_ms)", "level", `[["error" 1 null] ["info" 3 10]]`, leftOut},
		{"level>=info", "", "count", "bucket(duration_ms,100)", "[[0 3] [null 1]]", leftOut},
		{"duration_ms<20", "", "count", "", "[[2]]", matches},

		// All count if the question names them, other than to exclude them.
		{"logger=logbraid", "", "max(duration_ms)", "level", `[["error" 15] ["info" 3751]]`, ""},
		{"app=logbraid", "", "sum(duration_ms),first(duration_ms)", "", "[[3766 15]]", ""},
		{`msg="logbraid job ended"`, "", "count", "", "[[2]]", ""},
		{"", "", "count_if(logger=logbraid)", "", "[[2]]", ""},
		{"app!=logbraid or seq>0", "", "count", "", "[[4]]", ""},
		{"duration_ms>15 and logger!=logbraid", "", "count", "", "[[2]]", ""},
	} {
		where := filter.Spec{Filters: []string{tt.where}, Compute: strings.Fields(tt.compute)}
		r := runQuery(t, log, where, Spec{Funcs: []string{tt.funcs}, By: strings.Fields(tt.by)})
		rows, notes := fmt.Sprintf("%s", r.Rows), strings.Join(r.Notes, "\n")
		if rows != tt.rows || len(r.Notes) != min(1, len(tt.note)) || !strings.Contains(notes, tt.note) {
			t.Errorf("%+v: got %s, %q", tt, rows, notes)
		}
	}
}

func TestFieldOfOwnRecordsAloneGetsANote(t *testing.T) {
	log := logOf(t, append(withX("1 2"), requestsAndEnds()[4]))
	r := runQuery(t, log, filter.Spec{}, Spec{Funcs: []string{"max(duration_ms)"}})
	if got := fmt.Sprintf("%s", r.Rows); got != "[[null]]" || !oneNote(r.Notes, "--logger logbraid") {
		t.Errorf("got %s and the notes %q, want null and a note on --logger", got, r.Notes)
	}
}

func TestProgramMayHaveTheWrappersLogger(t *testing.T) {
	lines := withX("1 2")
	lines[0] = strings.Replace(lines[0], `"logger":""`, `"logger":"exec"`, 1)
	lines[1] = strings.Replace(lines[1], `"logger":"","msg":"m"`, `"logger":"exec","msg":"command failed"`, 1)
	r := runQuery(t, logOf(t, lines), filter.Spec{}, Spec{Funcs: []string{"sum(x)"}})
	if got := fmt.Sprintf("%s", r.Rows); got != "[[1]]" {
		t.Errorf("got %s, want only the program's value, 1", got)
	}
}
