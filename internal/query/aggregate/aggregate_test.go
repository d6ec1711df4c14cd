package aggregate

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// logOf opens a log with one directory for each list of lines.
func logOf(t *testing.T, lists ...[]string) *reader.Log {
	t.Helper()
	var dirs []string
	for i, lines := range lists {
		dirs = append(dirs, t.TempDir())
		testutil.WriteFile(t, filepath.Join(dirs[i], "app.jsonl"), strings.Join(lines, "\n")+"\n")
	}
	log, err := reader.Open(dirs...)
	testutil.Must(t, err)
	return log
}

// withX returns a record for each value of the field x.
func withX(values string) (lines []string) {
	for i, x := range strings.Fields(values) {
		lines = append(lines, fmt.Sprintf(`{"time":"2026-03-11T10:00:%02d.000000000Z","level":"info","logger":"","msg":"m","x":%s,"app":"a","worker":"w","run":"R","seq":%d}`, i, x, i+1))
	}
	return lines
}

func runQuery(t *testing.T, log *reader.Log, where filter.Spec, spec Spec) *Result {
	t.Helper()
	f, err1 := where.Parse(time.Now())
	q, err2 := spec.Parse()
	testutil.Must(t, errors.Join(err1, err2))
	r, err := Run(t.Context(), log, reader.Request{Selection: reader.Selection{Filter: f}}, q)
	testutil.Must(t, err)
	return r
}

func TestQueryResults(t *testing.T) {
	of := func(funcs ...string) Spec { return Spec{Funcs: funcs} }
	for _, tt := range []struct {
		values     string
		spec       Spec
		rows, note string
	}{
		{"", of("count", "sum(x)"), "[[0 null]]", ""},
		{"18446744073709551615 18446744073709551615 -1", of("sum(x)"), "[[36893488147419103229]]", ""},
		{"-9223372036854775808 -9223372036854775807", of("sum(x)", "max(x)"), "[[-18446744073709551615 -9223372036854775807]]", ""},
		{"1e100 1.5 -1e100", of("sum(x)"), "[[1.5]]", ""},
		{"1e308 1e308", of("sum(x)"), `[["overflow"]]`, ""},
		{`1 "NaN" 3 null true`, of("count(*)", "count(x)", "AVG( x )"), "[[5 4 2]]", `2 of 4 values of "x" are not numbers`},
		{`1 1.0 "1"`, of("distinct(x)", "COUNT(DISTINCT x)"), "[[2 2]]", ""},
		{"1 2", of("max(time)"), `[["2026-03-11T10:00:01.000000000Z"]]`, ""},
		{"1", Spec{Every: "1w"}, `[["2026-03-09T00:00:00Z" 1]]`, ""},
		{"9 10 null 9", Spec{By: []string{"x"}, Reverse: true}, "[[10 1] [9 2] [null 1]]", ""},
		{"1", of("sum(X)"), "[[null]]", `did you mean "x"?`},
		{"1", Spec{By: []string{"wroker"}}, "[[null 1]]", `did you mean "worker"?`},
		{`"1.50" "1.5s" "0:00:01.500000" "1h" 2 "soon"`, of("sum(number(x))", "max(NUMBER( x ))", "count(number(x))"), "[[3606.5 3600 5]]", `1 of 6 values of "x"`},
		{`"1.5s"`, of("sum(x)"), "[[null]]", "number(x) reads"},
		{`null "a" 2.0 null`, of("first(x)", "last(x)", "span(time)"), `[["a" 2 3]]`, ""},
		{"1790000000000000007 1790000000000000001", of("span(x)"), "[[6]]", ""},
		{"", of("first(x)", "span(time)", "count_if(x=1)", "share(x=1)"), "[[null null 0 null]]", ""},
		{`1 2 3 null`, of("count_if(x=1,2),share(not (x>1 or msg=')'))"), "[[2 0.5]]", `1 of 4 records has no "x"`},
		{`1 "2" "n/a"`, of("count_if(x>0)"), "[[2]]", `"x" is not a number: 1`},
		{`"12" "30" 8`, of("sum(x)", "min(x)", "max(x)", "p50(x)", "span(x)", "count_if(x>10)"), "[[50 8 30 12 22 2]]", ""},
		{`"-1.50" "+2" "1e-1"`, of("sum(x)", "min(x)"), "[[0.6 -1.5]]", ""},
		{`"007" "7" 7`, of("sum(x)", "distinct(x)", "first(x)", `count_if(x="007")`), `[[21 3 "007" 1]]`, ""},
		{`"007" "7"`, Spec{Funcs: []string{"max(x)"}, By: []string{"x"}}, `[["007" 7] ["7" 7]]`, ""},
		{`"12" 15 "21"`, Spec{By: []string{"bucket(x,10)"}}, "[[10 2] [20 1]]", ""},
		{`"12" "12e345" "1,5" "0x10" ""`, of("sum(x)"), "[[12]]", `4 of 5 values of "x" are not numbers`},
		{"1", of("share(x=1 or wroker=w)"), "[[1]]", `did you mean "worker"?`},
		{"1", of("count(x>=1)"), "[[0]]", "count_if(x>=1)"},
		{`0.3 0.29 -0.01 "a"`, Spec{By: []string{"bucket(x,0.1)"}}, "[[-0.1 1] [0.2 1] [0.3 1] [null 1]]", "1 of 4 values"},
		{`"50ms" "0.35s"`, Spec{By: []string{"bucket(number(x), 100ms),level"}, Fill: true}, `[[0 "info" 1] [0.1 "info" 0] [0.2 "info" 0] [0.3 "info" 1]]`, ""},
		{"0 5000", Spec{By: []string{"bucket(x,1)"}, FillIfFew: true}, "[[0 1] [5000 1]]", "--fill"},
		{"0 2", Spec{By: []string{"bucket(x,1)"}, FillIfFew: true, Sort: "count", Reverse: true}, "[[0 1] [2 1]]", ""},
		{"1 2", Spec{Every: "500ms", Funcs: []string{"count", "sum(x)"}, FillIfFew: true},
			`[["2026-03-11T10:00:00.000Z" 1 1] ["2026-03-11T10:00:00.500Z" 0 null] ["2026-03-11T10:00:01.000Z" 1 2]]`, ""},
		{"1 2", Spec{Every: "500ms", Fill: true, Having: []string{"count=0 or time>2026-03-11T10:00:01Z"}}, `[["2026-03-11T10:00:00.500Z" 0]]`, ""},
		{"1 1 2 3 3", Spec{By: []string{"x"}, Having: []string{"count>1", `SUM(x)>2 and count_if(msg="m")=2 span(time)<2s`}}, "[[3 2]]", ""},
		{"1 2", Spec{Every: "1s", Having: []string{"time=2026-03-11T10:00:01Z"}}, `[["2026-03-11T10:00:01Z" 1]]`, ""},
		{"1 2", Spec{By: []string{"x"}, Having: []string{"last(time)>yesterday"}}, "[]", ""},
		{"1", Spec{By: []string{"x"}, Having: []string{`last(time)>="2026-03" last(time)<"2027" min(time)<2026-03-13T01`}}, "[[1 1]]", ""},
		{`1 "torn`, of(), "[[1]]", "1 line skipped"},
	} {
		r := runQuery(t, logOf(t, withX(tt.values)), filter.Spec{}, tt.spec)
		notes := strings.Join(r.Notes, "\n")
		if rows := fmt.Sprintf("%s", r.Rows); rows != tt.rows || !strings.Contains(notes, tt.note) || tt.note == "" && notes != "" {
			t.Errorf("%+v of %s: %s, %q; want %s, %q", tt.spec, tt.values, rows, notes, tt.rows, tt.note)
		}
	}
}

// Each group has one record, so a key and each function that picks a value hold that record's field.
func TestHavingAgreesWithFilter(t *testing.T) {
	r, now := rand.New(rand.NewPCG(8, 3)), time.Now()
	var lines []string
	var times []time.Time
	for i := range 60 {
		// Relative times are whole hours. Half an hour away from them, the time that the test takes does not matter.
		times = append(times, now.Add(-time.Duration(i)*3*time.Hour-30*time.Minute).Truncate(time.Second))
		lines = append(lines, fmt.Sprintf(`{"time":%q,"level":%q,"logger":"","msg":"m","took_ms":%s,"side":%q,"app":"a","worker":"w","run":"R","seq":%d}`,
			times[i].UTC().Format(jsonline.TimeLayout), testutil.OneOf(r, "debug", "info", "warn", "error", "fatal"),
			testutil.OneOf(r, "9", "10", "10.0", "-0.5", "1500", "1790000000000000007"), testutil.OneOf(r, "buy", "Buy", "sell", "9", "10", ""), i+1))
	}
	log := logOf(t, lines)
	for range 300 {
		zone, _ := timezone.Load(testutil.OneOf(r, "UTC", "Europe/Berlin", "America/Los_Angeles", "Asia/Kathmandu"))
		at := testutil.OneOf(r, times...).In(zone)
		layout := testutil.OneOf(r, time.DateOnly, time.DateTime, "2006-01-02T15:04", time.RFC3339, "2006/01/02 15:04:05 -07:00")
		kind := testutil.OneOf(r, []struct{ field, value, column string }{
			{"took_ms", testutil.OneOf(r, "9", "10", "1e1", "-.5", "1.5s", "1790000000000000006"), testutil.OneOf(r, "min(%s)", "max(%s)")},
			{"side", testutil.OneOf(r, "buy", "c", `"10"`, "9", `""`), "%s"},
			{"level", testutil.OneOf(r, "debug", "INFO", "warning", "error"), "%s"},
			{"time", testutil.OneOf(r, "'"+at.Format(layout)+"'", at.Format(time.DateOnly), fmt.Sprint("@", at.Unix()), "50h"), testutil.OneOf(r, "min(%s)", "MAX( %s )")},
		}...)
		column := fmt.Sprintf(testutil.OneOf(r, kind.column, "%s", "first(%s)", "last(%s)"), kind.field)
		condition := testutil.OneOf(r, "", "not ") + "%s" + testutil.OneOf(r, "=", "!=", "<", "<=", ">", ">=") + kind.value

		f, err1 := filter.Spec{Filters: []string{fmt.Sprintf(condition, kind.field)}}.Parse(timezone.Now(zone))
		spec := Spec{By: []string{"seq", kind.field}, Zone: zone}
		q, err2 := spec.Parse()
		want, err3 := Run(t.Context(), log, reader.Request{Selection: reader.Selection{Filter: f}}, q)
		testutil.Must(t, errors.Join(err1, err2, err3))
		spec.Having = []string{fmt.Sprintf(condition, column)}
		if got := runQuery(t, log, filter.Spec{}, spec); fmt.Sprintf("%s", got.Rows) != fmt.Sprintf("%s", want.Rows) {
			t.Errorf("%s in %s: %d rows, but %d as a filter", spec.Having, zone, len(got.Rows), len(want.Rows))
		}
	}
}

func TestFillAddsEmptyIntervalsAcrossTimeRange(t *testing.T) {
	for values, want := range map[string]string{"": "0 0 0", "1": "0 1 0"} {
		where := filter.Spec{Since: "2026-03-11T09:59:30Z", Until: "2026-03-11T10:02Z"}
		var counts []string
		for _, row := range runQuery(t, logOf(t, withX(values)), where, Spec{Every: "1m", Fill: true}).Rows {
			counts = append(counts, string(row[1]))
		}
		if got := strings.Join(counts, " "); got != want {
			t.Errorf("%q: %s, want %s", values, got, want)
		}
	}
}

func TestFirstAndLastOrderByTime(t *testing.T) {
	lines := withX("1 2 3 4")
	r := runQuery(t, logOf(t, []string{lines[3], lines[0]}, lines[1:3]), filter.Spec{}, Spec{Funcs: []string{"first(x)", "last(x)"}})
	if got := fmt.Sprintf("%s", r.Rows); got != "[[1 4]]" {
		t.Error(got)
	}
}

func TestExtractedFields(t *testing.T) {
	lines := withX("1 2 3 4")
	for i, msg := range []string{`"took 120 ms in \"a\""`, `"failed","error":"took 7.5 ms"`, `"took 007 ms"`} {
		lines[i] = strings.Replace(lines[i], `"m"`, msg, 1)
	}
	where := filter.Spec{Extract: []string{`took (?<ms>[\d.]+) ms( in (?<place>.*))?`, `(?<x>\d)`}, Where: []string{"x<4"}, Filters: []string{"ms=*"}}
	r := runQuery(t, logOf(t, lines), where, Spec{By: []string{"x,place"}, Funcs: []string{"last(ms)"}})
	if got, want := fmt.Sprintf("%s", r.Rows), `[[1 "\"a\"" 120] [2 null 7.5] [3 null "007"]]`; got != want || len(r.Notes) > 0 {
		t.Errorf("%s %q, want %s", got, r.Notes, want)
	}
	for _, pattern := range []string{`\d+`, `(?<run>\d+)`, `(`} {
		if _, err := (filter.Spec{Extract: []string{pattern}}).Parse(time.Now()); err == nil {
			t.Errorf("%s is accepted", pattern)
		}
	}
}

func TestTopNMatchesStableSort(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 100 {
		limit, sign := 1+r.IntN(20), testutil.OneOf(r, -1, 1)
		top, _ := NewTop("x", limit, sign > 0)
		var all [][2]int
		for i := range r.IntN(200) {
			all = append(all, [2]int{r.IntN(30), i})
			top.Add(fmt.Appendf(nil, `{"x":%d,"i":%d}`, all[i][0], i))
			top.Add([]byte(testutil.OneOf(r, `{}`, `{"x":"99 km"}`)))
			if len(top.kept) > 2*limit {
				t.Fatalf("%d records are kept for %d", len(top.kept), limit)
			}
		}
		slices.SortStableFunc(all, func(a, b [2]int) int { return sign * (a[0] - b[0]) })
		lines, ranked, _ := top.Result()
		if int(ranked) != len(all) || !slices.EqualFunc(lines, all[:min(limit, len(all))], func(line []byte, want [2]int) bool {
			return string(line) == fmt.Sprintf(`{"x":%d,"i":%d}`, want[0], want[1])
		}) {
			t.Fatalf("%d of %v: %s", limit, all, lines)
		}
	}
}

func TestInvalidQueries(t *testing.T) {
	_, err := Spec{Funcs: []string{"sum", "p999(x)", "sun(x)", "sum(x"}, By: []string{"a,"}, Every: "0s", Sort: "b", Limit: -1}.Parse()
	if len(problem.FromError(err)) != 8 {
		t.Errorf("want all 8 problems: %v", err)
	}
	_, err = Spec{Funcs: []string{"share()", "count_if(a=)", "first", "sum(number())"}, By: []string{"bucket(x)", "bucket(x,0)", "bucket(time,1m)"},
		Having: []string{"y>1", "count", "last(time)<soon"}}.Parse()
	if len(problem.FromError(err)) != 10 {
		t.Errorf("want all 10 problems: %v", err)
	}
	q, _ := Spec{Every: "1ms", Fill: true, MaxGroups: 100}.Parse()
	if _, err := Run(t.Context(), logOf(t, withX("1 2")), reader.Request{}, q); !errors.Is(err, ErrTooLarge) {
		t.Errorf("1,001 intervals of at most 100: %v", err)
	}
	for limit, want := range map[int]error{2: ErrTooLarge, 3: nil} {
		q, _ := Spec{By: []string{"x"}, MaxGroups: limit}.Parse()
		if _, err := Run(t.Context(), logOf(t, withX("1 2 3")), reader.Request{}, q); !errors.Is(err, want) {
			t.Errorf("3 groups of at most %d: %v", limit, err)
		}
	}
}

func TestPercentilesAreWithinOnePercent(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 60 {
		draw := testutil.OneOf(r, r.NormFloat64, func() float64 { return float64(r.IntN(300) - 20) }, func() float64 { return math.Exp(30 * r.NormFloat64()) })
		values, permille := make([]float64, 1+r.IntN(4*maxExactValues)), r.IntN(1001)
		p := percentile{percent: float64(permille) / 10}
		for i := range values {
			v := parseValue(floatJSON(draw()))
			values[i] = v.number
			p.add(&v)
		}
		slices.Sort(values)
		want := values[max(0, (permille*len(values)+999)/1000-1)]
		if got, err := strconv.ParseFloat(string(p.result()), 64); err != nil || math.Abs(got-want) > 0.01*math.Abs(want) {
			t.Errorf("p%v of %d values: %v, want %v", p.percent, len(values), got, want)
		}
	}
}

func TestFieldsListsTypesCountsAndExamples(t *testing.T) {
	fields, _, err := Fields(t.Context(), logOf(t, withX(`1 1 "a" {"y":true} 2`)), reader.Request{})
	var got []string
	for _, f := range fields {
		if f.Name[0] == 'x' {
			got = append(got, fmt.Sprintf("%s %s %d %s", f.Name, f.Types, f.Count, f.Examples))
		}
	}
	if want := []string{`x [number string object] 5 [1 "a" {"y":true}]`, "x.y [boolean] 1 [true]"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
}

// The note's example must be the first non-numeric value in the log, which shows that batches are added in order.
func TestBatchesAreAddedInLogOrder(t *testing.T) {
	const records = 600
	padding := strings.Repeat("m", (6<<20)/records)
	var lines []string
	for i := range records {
		x := strconv.Itoa(i)
		if i%100 == 99 {
			x = `"at` + x + `"`
		}
		lines = append(lines, strings.Replace(withX(x)[0], `"m"`, `"`+padding+`"`, 1))
	}
	log := logOf(t, append(lines, strings.Replace(withX("1")[0], `"x":1`, `"x":`, 1)))
	r := runQuery(t, log, filter.Spec{}, Spec{Funcs: []string{"count", "sum(x)"}})
	if got, want := fmt.Sprintf("%s", r.Rows), "[[600 177606]]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, `such as "at99"`) || !strings.Contains(notes, "1 line skipped") {
		t.Errorf("notes:\n%s", notes)
	}
	q, _ := Spec{By: []string{"x"}, MaxGroups: records / 3}.Parse()
	if _, err := Run(t.Context(), log, reader.Request{}, q); !errors.Is(err, ErrTooLarge) {
		t.Errorf("too many groups in the middle of the log: %v", err)
	}
}
