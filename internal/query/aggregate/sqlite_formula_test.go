package aggregate

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// randomFormula returns arithmetic on some operands, each given with its SQL. The SQL is fully bracketed, and the formula
// has only the brackets that it needs. precedence is 0 for a sum, 1 for a product, and 2 for the rest.
func randomFormula(r *rand.Rand, depth int, operands ...[2]string) (formula, sql string, precedence int) {
	if depth == 0 {
		o := testutil.OneOf(r, operands...)
		return o[0], o[1], 2
	}
	argument := func(depth, needed int) (formula, sql string) {
		formula, sql, precedence := randomFormula(r, depth, operands...)
		if precedence < needed {
			formula = "(" + formula + ")"
		}
		return formula, "(" + sql + ")"
	}
	switch r.IntN(12) {
	case 0:
		formula, sql = argument(depth-1, 2)
		return "-" + formula, "-" + sql, 2
	case 1:
		formula, sql = argument(depth-1, 0)
		return "abs(" + formula + ")", "abs" + sql, 2
	case 2:
		formula, sql = argument(depth-1, 0)
		return "round(" + formula + ")", fmt.Sprintf("iif(typeof%s = 'integer', %[1]s, round%[1]s)", sql), 2
	case 3:
		formula, sql = argument(depth-1, 0)
		return "log10(" + formula + ")", "log10" + sql, 2
	}
	op := r.IntN(4)
	left, leftSQL := argument(depth-1, op/2)
	right, rightSQL := argument(r.IntN(depth), op/2+1)
	if r.IntN(4) == 0 {
		right = testutil.OneOf(r, "0", "2", "7", "0.5", "1e3")
		rightSQL = right
	}
	symbol := "+-*/"[op : op+1]
	space := testutil.OneOf(r, "", " ")
	sql = leftSQL + " " + symbol + " " + rightSQL
	if symbol == "/" { // SQLite truncates integer division
		sql = fmt.Sprintf("iif(%s %% %s = 0, %[1]s, 1.0 * %[1]s) / %[2]s", leftSQL, rightSQL)
	}
	return left + space + symbol + space + right, sql, op / 2
}

// randomComputation returns a query with computed fields, arithmetic between functions and perhaps --related, and the same in SQL.
func randomComputation(r *rand.Rand) (f filter.Spec, s Spec, sql string) {
	const firstID = "1790000000000000000"
	field := func(name string) [2]string { return [2]string{name, sqlNumber(name)} }
	fields := [][2]string{field("gain"), field("bars"), field("trial"), field("request.status"), {`"took_ms"`, sqlNumber("took_ms")},
		{"(id-" + firstID + ")", sqlNumber("id") + "-" + firstID}, {"round(gain,2)", "round(" + sqlNumber("gain") + ", 2)"},
		{"number(wait)", "iif(wait = 'n/a', NULL, CAST(wait AS REAL))"}}
	u, uSQL, _ := randomFormula(r, 2, fields...)
	v, vSQL, _ := randomFormula(r, 2, append(fields, [2]string{"u", "u"}, [2]string{"u", "u"})...)
	f, where := randomFilter(r)
	f.Compute = []string{"u=" + u, "v = " + v, "big=id+bars*(took_ms-500)", "k=round(bars/200)"}
	table := fmt.Sprintf("SELECT *, %s v, %s + %s * (%s - 500) big, round(%[3]s / 200.0) k FROM (SELECT *, %[5]s u FROM log)",
		vSQL, sqlNumber("id"), sqlNumber("bars"), sqlNumber("took_ms"), uSQL)
	if r.IntN(2) == 0 {
		condition := testutil.OneOf(r, "u>0.123", "v<=1.234", "big>1790000000000000501")
		f.Filters = append(f.Filters, condition)
		where += " AND " + condition
	}
	if r.IntN(2) == 0 {
		f.Related = []string{testutil.OneOf(r, "trial", "id", "side", "bars", "request.status", "big")}
		rare := fmt.Sprintf("seq>%d", testutil.OneOf(r, 1000, 1950, 1995))
		f.Filters = append(f.Filters, rare)
		where = fmt.Sprintf("%q IN (SELECT %[1]q FROM computed WHERE %s AND %s)", f.Related[0], where, rare)
	}

	function := func(name, field string) [2]string {
		return [2]string{name + "(" + field + ")", name + "(" + sqlNumber(field) + ")"}
	}
	functions := [][2]string{{"count()", "count(*)"}, {"count", "count(*)"}, {"count(u)", "count(u)"}, function("sum", "bars"),
		function("avg", "gain"), function("max", "u"), function("min", "v"), function("min", "trial"),
		{"count_if(bars>900)", "count(*) FILTER (WHERE " + sqlNumber("bars") + " > 900)"}, {"(max(big)-min(big))", "max(big) - min(big)"}}
	column, columnSQL, _ := randomFormula(r, 3, functions...)
	key := testutil.OneOf(r, "k", "trial", "worker")
	s = Spec{By: []string{key}, Funcs: []string{"count", "count(v)", "min(u)", "max(v)", "avg(big)", "max(big)+1", column, "p100(bars)"}}
	having := "true"
	order := key + " NULLS LAST"
	if r.IntN(2) == 0 {
		left, leftSQL, _ := randomFormula(r, 2, functions...)
		test := testutil.OneOf(r, ">0.123", " <= 12.345")
		testSQL := test
		if r.IntN(2) == 0 {
			right, rightSQL, _ := randomFormula(r, 1, functions...)
			test, testSQL = test+"*("+right+")", test+" * ("+rightSQL+")"
		}
		s.Having = []string{"(" + left + test + " or count<3)"}
		having = leftSQL + testSQL + " OR count(*) < 3"
	}
	if r.IntN(2) == 0 {
		s.Sort = "sum(bars) / count_if(bars>900)"
		order = "1.0 * " + functions[3][1] + " / " + functions[8][1] + " DESC NULLS LAST, " + order
	}
	return f, s, fmt.Sprintf(`WITH computed AS MATERIALIZED (%s)
		SELECT json_array(%s, count(*), count(v), min(u), max(v), avg(big), max(big) + 1, %s, max(%s))
		FROM computed WHERE %s GROUP BY %[2]s HAVING %[6]s ORDER BY %s;`, table, key, columnSQL, sqlNumber("bars"), where, having, order)
}

func TestSameArithmeticAsSQLite(t *testing.T) {
	long.Costly(t)
	if exec.Command("sqlite3", ":memory:", "SELECT log10(1)").Run() != nil {
		t.Skip("needs sqlite3 with its math functions")
	}
	compareWithSQLite(t, 2000, 4, randomComputation)
}

func TestFormulas(t *testing.T) {
	of := func(funcs ...string) Spec { return Spec{Funcs: funcs} }
	for _, tt := range []struct {
		values     string
		spec       Spec
		rows, note string
	}{
		{"1 2", of("sum(x)/count()", "sum(x)/sum(x)", "count*60", "(count)", "round(avg(x)/7, 2)"), "[[1.5 1 120 2 0.21]]", ""},
		{"", of("sum(x)/count", "1/count"), "[[null null]]", ""},
		{"18446744073709551615 18446744073709551613", of("sum(x)-2*min(x)", "sum(x)/count"), "[[2 18446744073709551614]]", ""},
		{"2 3 3", Spec{By: []string{"x"}, Funcs: []string{`x*count+"x"`}}, "[[2 4] [3 9]]", ""},
		{"2 3 3", Spec{By: []string{"x"}, Sort: "-sum(x)", Reverse: true}, "[[3 2] [2 1]]", "a minus in --sort"},
		{"2 3 3", Spec{By: []string{"x"}, Having: []string{"not (sum(x) - max(x)) * 2 > 0 and count>0"}}, "[[2 1]]", ""},
		{"1 3 3", Spec{By: []string{"x"}, Having: []string{"sum(x)>2*count() or count>=count + 1"}}, "[[3 2]]", ""},
		{"1 3 3", Spec{By: []string{"x"}, Having: []string{"(sum(x)/count!=min(x)-2) count/6=1/3 count*2=4,5"}}, "[[3 2]]", ""},
		{`"2026-03-01" "x-1" "f(x)+1" "y"`, Spec{By: []string{"x"}, Having: []string{"x=2026-03-01 or x=x-1 or x=f(x)+1"}},
			`[["2026-03-01" 1] ["f(x)+1" 1] ["x-1" 1]]`, ""},
		{"1", of("sum(x*seq)"), "[[null]]", `--compute "NAME=x*seq"`},
		{"1 5", Spec{By: []string{"bucket(x,2)"}, Funcs: []string{"count+1"}, Fill: true}, "[[0 2] [2 1] [4 2]]", ""},
		{"1", of("sum(x-y)"), "[[null]]", `no record has the field "x-y"`},
		{"1", of("sum(x)/sum(y)"), "[[null]]", `no record has the field "y"`},
		{"1", of("sum(x (ms))", "sum(x))"), "[[null null]]", `no record has the field "x)"`},
		{"1 2", of("max(time)-min(time)"), "[[null]]", "span(time)"},
	} {
		r := runQuery(t, logOf(t, withX(tt.values)), filter.Spec{}, tt.spec)
		notes := strings.Join(r.Notes, "\n")
		if rows := fmt.Sprintf("%s", r.Rows); rows != tt.rows || !strings.Contains(notes, tt.note) || tt.note == "" && notes != "" {
			t.Errorf("%+v of %s: %s with notes %q; want %s and %q", tt.spec, tt.values, rows, notes, tt.rows, tt.note)
		}
	}
}

func TestInvalidFormulas(t *testing.T) {
	for formula, reason := range map[string]string{
		"sum(a)/sun(b)": `"sun(b)" is not one of`, "sum(a)%sum(b)": "expected one of + - * /", "sum(a)/b": "--compute", "sum(a)/": "expected a number",
		"sum(a)/sum()": "needs a field", "abs(a)": "--compute", strings.Repeat("abs(", 33) + "count" + strings.Repeat(")", 33): "nested more than 32",
	} {
		for _, s := range []Spec{{Funcs: []string{formula}}, {Sort: formula}, {Having: []string{formula + ">1"}}} {
			if _, err := s.Parse(); err == nil || !strings.Contains(err.Error(), reason) {
				t.Errorf("%+v: %v; want %s", s, err, reason)
			}
		}
	}
}
