package aggregate

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// tableLines returns records that are a second apart. Each is given as "APP/RUN FIELDS", where FIELDS may begin with the level.
func tableLines(records ...string) (lines []string) {
	for i, r := range records {
		identity, fields, _ := strings.Cut(r, " ")
		app, run, _ := strings.Cut(identity, "/")
		if !strings.HasPrefix(fields, `"level"`) {
			fields = `"level":"info","logger":"","msg":"m",` + fields
		}
		at := modelStart.Add(time.Duration(i) * time.Second).Format(jsonline.TimeLayout)
		lines = append(lines, fmt.Sprintf(`{"time":%q,%s,"app":%q,"worker":"w","run":%q,"seq":%d}`, at, fields, app, run, i+1))
	}
	return lines
}

func runTable(t *testing.T, where filter.Spec, spec TableSpec, records ...string) (*Result, error) {
	t.Helper()
	req := reader.Request{Filter: testutil.Value(where.Parse(modelStart))}
	return RunTable(t.Context(), logOf(t, tableLines(records...)), req, spec)
}

func TestTableRows(t *testing.T) {
	const (
		killed   = `"level":"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGKILL","pid":7,"dead_run":"R",`
		failed   = `"level":"error","logger":"logbraid","msg":"worker failed","exit_status":2,"pid":7,"dead_run":"R",`
		died     = `"level":"error","logger":"logbraid","msg":"worker died","pid":7,"dead_run":"R",`
		panicked = `"level":"fatal","logger":"","msg":"panic: boom","stack":"main.go:1","contexts":[{"n":1}],`
		uncaught = `"level":"error","logger":"uncaught","msg":"uncaught exception","error":"KeyError: 1","stack":"a.py","thread":"t",`
	)
	errorsOf := TableSpec{Columns: []string{"errors,last_error"}}
	scores := []string{`a/R "n":1,"x":"NaN"`, `a/R "n":2,"x":2`, `a/R "n":3`, `a/R "n":4,"x":"+Inf"`, `a/R "n":5,"x":"10"`, `a/R "n":6,"x":"-Inf"`}
	for name, tt := range map[string]struct {
		where   filter.Spec
		spec    TableSpec
		records []string
		want    string
	}{
		"NaN is not the largest": {spec: TableSpec{Sort: "x", Columns: []string{"n"}}, records: scores, want: "[n] [[4] [5] [2] [6] [1] [3]]"},
		"nor the smallest": {spec: TableSpec{Sort: "x", Reverse: true, Columns: []string{"n"}}, records: scores,
			want: "[n] [[6] [2] [5] [4] [1] [3]]"},
		"one number in two spellings": {spec: TableSpec{Columns: []string{"records"}}, records: []string{`a/R "n":1`, `a/R "n":1.0`},
			want: "[n logbraid_records] [[1 2]]"},
		"a field shadows a heading": {spec: TableSpec{Columns: []string{"errors,logbraid_errors,n"}}, records: []string{`a/R "n":1,"errors":5`},
			want: "[errors logbraid_errors n] [[5 0 1]]"},
		"named objects and reserved keys": {spec: TableSpec{Columns: []string{"p,p.q.r,worker,msg"}}, records: []string{`a/R "n":1,"p":{"q":{"r":2}}`},
			want: `[n p p.q.r worker msg] [[1 {"q":{"r":2}} 2 "w" "m"]]`},
		"a nested key": {spec: TableSpec{Key: []string{"p.id"}, Columns: []string{"p.x"}}, records: []string{`a/R "p":{"id":1,"x":2}`, `a/R "p.id":1,"p.x":3`},
			want: "[p.id p.x] [[1 3]]"},
		"a time zone": {spec: TableSpec{Columns: []string{"start"}, Zone: time.FixedZone("", 3600)}, records: []string{`a/R "n":1`},
			want: `[n logbraid_start] [[1 "2026-03-10T11:00:00.000000000+01:00"]]`},
		"a looked-up key has all its records": {
			where: filter.Spec{Lookup: []string{"n by id"}, Where: []string{"status=500"}}, spec: TableSpec{Columns: []string{"status,records"}},
			records: []string{`a/R "id":1,"n":1`, `a/R "id":1,"status":500`, `a/R "id":2,"n":1`, `a/R "id":2,"status":200`, `a/R "id":3,"n":2`},
			want:    "[n status logbraid_records] [[1 200 4]]"},
		"related records choose rows": {
			where: filter.Spec{Related: []string{"user"}, Where: []string{"n=1"}}, spec: TableSpec{Columns: []string{"n"}},
			records: []string{`a/R "n":1,"user":"ann"`, `a/R "n":2,"user":"bob"`, `a/R "n":3,"user":"ann"`}, want: "[n] [[1] [3]]"},
		"only matching rows count for the limit": {
			where: filter.Spec{Where: []string{"n=2"}}, spec: TableSpec{MaxGroups: 1, Columns: []string{"x"}}, records: scores, want: "[n x] [[2 2]]"},

		"a death is the only record": {spec: errorsOf, records: []string{`a/M ` + killed + `"n":1`},
			want: `[n logbraid_errors logbraid_last_error] [[1 1 "worker killed: SIGKILL"]]`},
		"a panic and its exit are one error": {spec: errorsOf, records: []string{`a/R ` + panicked + `"n":1`, `a/M ` + failed + `"n":1`},
			want: `[n logbraid_errors logbraid_last_error] [[1 1 "panic: boom"]]`},
		"a later report has the cause": {spec: errorsOf, records: []string{`a/D ` + died + `"n":1`, `a/M ` + failed + `"n":1`},
			want: `[n logbraid_errors logbraid_last_error] [[1 1 "worker failed: exit status 2"]]`},
		"a death belongs to the dead run": {spec: TableSpec{Key: []string{"run,n"}, Columns: []string{"records,errors"}},
			records: []string{`a/R "n":1`, `a/M ` + killed + `"n":1`}, want: `[run n logbraid_records logbraid_errors] [["R" 1 2 1]]`},
		"our fields are no columns": {spec: TableSpec{Sort: "x"},
			records: []string{`a/R "n":1,"x":null,"caller":"a.go:1","logbraid_follower":1`, `a/R ` + uncaught + `"n":1`, `a/R ` + panicked + `"n":1`},
			want: `[logbraid_job n x logbraid_start logbraid_duration logbraid_records logbraid_errors logbraid_last_error] ` +
				`[["earlier" 1 null "2026-03-10T10:00:00.000000000Z" 2 3 2 "panic: boom"]]`},
	} {
		if tt.spec.Key == nil {
			tt.spec.Key = []string{"n"}
		}
		r, err := runTable(t, tt.where, tt.spec, tt.records...)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := fmt.Sprintf("%s %s", r.Columns, r.Rows); got != tt.want {
			t.Errorf("%s: got %s, want %s; the notes are %q", name, got, tt.want, r.Notes)
		}
	}
}

func TestTableOfOneJobReadsOnlyThatJob(t *testing.T) {
	const started = `"level":"info","logger":"logbraid","msg":"logbraid collector started","command":"search","of_app":"a"`
	lines := tableLines(`logbraid/AAAAAAAAAA `+started, `a/R "n":1,"damaged":01`, `logbraid/BBBBBBBBBB `+started, `a/S "n":2`)
	for i := range lines {
		lines[i] = strings.Replace(lines[i], `"logbraid","worker":"w"`, `"logbraid","worker":"collector"`, 1)
	}
	r, err := RunTable(t.Context(), logOf(t, lines), reader.Request{Job: "last"}, TableSpec{Key: []string{"n"}, Columns: []string{"job"}})
	testutil.Must(t, err)
	if got := fmt.Sprintf("%s %q", r.Rows, r.Notes); got != `[[2 "BBBBBBBBBB"]] []` {
		t.Errorf("got %s, want one row, and no note on the other job's damage", got)
	}
}

func TestTableNotesKeyThatRestartSplits(t *testing.T) {
	const started = `"level":"info","logger":"logbraid","msg":"logbraid collector started","command":"logbraid collect"`
	for name, tt := range map[string]struct {
		where        []string
		afterRestart []string
		wantNote     bool
	}{
		"a scheduler and a later worker": {nil, []string{`a/R "n":2,"lr":2`, `a/S "n":2,"score":9`}, true},
		"only the worker's row":          {[]string{"score=9"}, []string{`a/R "n":2,"lr":2`, `a/S "n":2,"score":9`}, true},
		"only another row":               {[]string{"n=1"}, []string{`a/R "n":2,"lr":2`, `a/S "n":2,"score":9`}, false},
		"workers with their own trials":  {nil, []string{`a/R "n":1,"score":8`, `a/S "n":2,"score":9`}, false},
		"a new search beside a daemon":   {nil, []string{`a/R "load":1`, `a/S "n":1,"score":9`}, false},
	} {
		before := []string{`logbraid/AAAAAAAAAA ` + started, `a/R "n":1,"lr":1`, `logbraid/BBBBBBBBBB ` + started}
		lines := tableLines(append(before, tt.afterRestart...)...)
		for i := range lines {
			lines[i] = strings.Replace(lines[i], `"logbraid","worker":"w"`, `"logbraid","worker":"collector"`, 1)
		}
		req := reader.Request{Filter: testutil.Value(filter.Spec{Where: tt.where}.Parse(modelStart))}
		r := testutil.Value(RunTable(t.Context(), logOf(t, lines), req, TableSpec{Key: []string{"n"}}))
		if got := strings.Contains(fmt.Sprint(r.Notes), "have separate rows"); got != tt.wantNote {
			t.Errorf("%s: got the notes %q, want one on separate rows: %v", name, r.Notes, tt.wantNote)
		}
	}
}

func TestTableNotesRowsThatMixSearches(t *testing.T) {
	// search logs a parameter once in each trial, and a loss twice.
	search := func(identity string, trials int, lr float64) (records []string) {
		for n := range trials {
			for _, field := range []string{fmt.Sprint(`"lr":`, lr), `"loss":2`, `"loss":1`} {
				records = append(records, fmt.Sprintf(`%s "n":%d,%s`, identity, n, field))
			}
		}
		return records
	}
	for name, tt := range map[string]struct {
		key     string
		records []string
		want    string
	}{
		"one search":                   {"n", search("a/R", 5, 0.1), ""},
		"a shorter second search":      {"n", append(search("a/R", 5, 0.1), search("b/S", 2, 0.2)...), `"lr" has several values in 2 rows`},
		"two searches of equal length": {"n", append(search("a/R", 5, 0.1), search("a/S", 5, 0.2)...), `"table run,n"`},
		"the suggested key":            {"run,n", append(search("a/R", 5, 0.1), search("a/S", 5, 0.2)...), ""},
		"two searches in one run":      {"run,n", append(search("a/R", 5, 0.1), search("a/R", 1, 0.2)...), "add a field"},
		"a trial that is retried":      {"n", append(search("a/R", 5, 0.1), search("a/S", 1, 0.1)...), ""},
		"an order through two workers": {"n", []string{
			`a/R "level":"info","logger":"","msg":"placed","n":1,"state":1`, `a/S "level":"info","logger":"","msg":"shipped","n":1,"state":2`}, ""},
		"a trial in two processes":      {"n", []string{`a/R "n":1,"pid":7`, `a/R "n":2,"pid":7`, `a/S "n":1,"pid":8`}, ""},
		"requests through two services": {"n", append(search("a/R", 5, 0.1), search("b/S", 5, 0.2)...), ""},
	} {
		r := testutil.Value(runTable(t, filter.Spec{}, TableSpec{Key: []string{tt.key}}, tt.records...))
		if got := strings.Join(r.Notes, "\n"); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: got the notes %q, want %q", name, got, tt.want)
		}
	}
}

func TestTableLimitsItsColumnsAndCells(t *testing.T) {
	var records []string
	for i := range maxFields + 1 { // the names in records without a key leave room for the columns
		records = append(records, fmt.Sprintf(`a/R "other%d":1`, i))
	}
	for i := range maxTableColumns + 2 {
		records = append(records, fmt.Sprintf(`a/R "n":0,"f%d":%[1]d`, i))
	}
	spec := TableSpec{Key: []string{"n"}}
	r := testutil.Value(runTable(t, filter.Spec{}, spec, records...))
	if got := len(r.Columns) - len(ownColumns) - 1; got != maxTableColumns || !strings.Contains(fmt.Sprint(r.Notes), "at most 1,000") {
		t.Errorf("got %d fields and the notes %q, want %d and a note", got, r.Notes, maxTableColumns)
	}
	r = testutil.Value(runTable(t, filter.Spec{}, TableSpec{Key: spec.Key, Columns: []string{"f1001"}}, records...))
	if got := fmt.Sprintf("%s", r.Rows); got != "[[0 1001]]" {
		t.Errorf("got %s, want the field that was named", got)
	}
	for n := range DefaultMaxGroups * valuesPerGroup / maxTableColumns {
		records = append(records, fmt.Sprintf(`a/R "n":%d`, n+1))
	}
	if _, err := runTable(t, filter.Spec{}, spec, records...); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "cells") {
		t.Errorf("got %v, want too many cells", err)
	}
}
