package aggregate

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// randomRecords returns records with unordered times, and fields that may be missing, null or of the wrong type.
func randomRecords(r *rand.Rand, n int) (lines []string) {
	for seq := 1; seq <= n; seq++ {
		fields := ""
		for _, f := range [][2]string{
			{"trial", fmt.Sprint(r.IntN(6)-1, testutil.OneOf(r, "", "", ".0"))},
			{"gain", fmt.Sprint(r.NormFloat64() * testutil.OneOf(r, 0, 1e-7, 1, 1, 1e4))},
			{"bars", fmt.Sprint(int(r.ExpFloat64() * 300))},
			{"id", fmt.Sprint(1790000000000000000 + r.Int64N(20))},
			{"side", testutil.OneOf(r, `"buy"`, `"sell"`, `"ä"`, `"\u00e4"`, `"a\"b"`, `""`)},
			{"request", fmt.Sprintf(`{"gain":1,"status":%d}`, testutil.OneOf(r, 200, 404, 500))},
			{"tags", testutil.OneOf(r, `[]`, `["eu"]`, `["us", "beta"]`, `["eu","beta"]`)},
			{"took_ms", fmt.Sprint(r.IntN(20) * 50)},
			{"wait", fmt.Sprintf(`"%d%s"`, r.IntN(5), testutil.OneOf(r, "", ".5", "s", ".25s"))},
		} {
			if r.IntN(20) == 0 {
				f[1] = testutil.OneOf(r, "null", `"n/a"`)
			}
			if r.IntN(10) > 0 {
				fields += fmt.Sprintf(",%q:%s", f[0], f[1])
			}
		}
		lines = append(lines, fmt.Sprintf(`{"time":"2026-03-10T10:%02d:%02d.000000000Z","level":%q,"logger":"t","msg":%q%s,"app":"a","worker":"w%d","run":"R%[6]d","seq":%d}`,
			r.IntN(30), r.IntN(60), testutil.OneOf(r, "debug", "info", "warn", "error"), testutil.OneOf(r, "Health check", "check failed", "TIMEOUT"), fields, r.IntN(3), seq))
	}
	return lines
}

const sqlTable = `CREATE TABLE log AS SELECT j->>'time' time, j->>'level' level, j->>'worker' worker, j->>'trial' trial, j->>'gain' gain,
	j->>'bars' bars, j->>'id' id, j->>'side' side, j->>'$.request.status' "request.status",
	j->>'msg' msg, j->'tags' tags, j->>'took_ms' took_ms, j->>'wait' wait, j->>'seq' seq FROM raw;`

func sqlNumber(field string) string {
	return fmt.Sprintf(`iif(typeof(%q) = 'text', NULL, %[1]q)`, field)
}

// randomLeaf returns a comparison or a search, and the same in SQL. The SQL is false for a missing field, and NULL for one
// that cannot be ordered against the value.
func randomLeaf(r *rand.Rand) (expr, sql string) {
	present := func(field, test string) string { return fmt.Sprintf("iif(%q IS NULL, false, %s)", field, test) }
	order, equal := testutil.OneOf(r, "<", "<=", ">", ">="), testutil.OneOf(r, [2]string{"=", ""}, [2]string{" != ", "NOT "})
	op, not := equal[0], equal[1]
	switch r.IntN(9) {
	case 0:
		c := testutil.OneOf(r, [2]string{"gain", "-0.5"}, [2]string{"trial", "2"}, [2]string{"id", "1790000000000000007"}, [2]string{"request.status", "404"})
		return c[0] + order + c[1], present(c[0], sqlNumber(c[0])+order+c[1])
	case 1:
		c := testutil.OneOf(r, [2]string{"trial", "0,3"}, [2]string{"request.status", "404, 500"}, [2]string{"side", "'buy','ä'"}, [2]string{"side", "''"})
		return c[0] + op + c[1], present(c[0], fmt.Sprintf("%q %sIN (%s)", c[0], not, c[1]))
	case 2:
		c := testutil.OneOf(r, [2]string{"side", "*l"}, [2]string{"side", "*"}, [2]string{"bars", "1*0*"}, [2]string{"msg", "*check*"})
		return c[0] + op + c[1], present(c[0], fmt.Sprintf("%q %sGLOB '%s'", c[0], not, c[1]))
	case 3:
		pattern := testutil.OneOf(r, "eu", "b*")
		return "tags" + op + pattern, fmt.Sprintf("(coalesce(tags, 'null') != 'null' AND %sEXISTS (SELECT 1 FROM json_each(tags) WHERE value GLOB '%s'))", not, pattern)
	case 4:
		pattern := testutil.OneOf(r, "^(buy|sell)$", "l+", "^n.a")
		return "side" + testutil.OneOf(r, "~", " =~ ") + pattern, present("side", "side REGEXP '"+pattern+"'")
	case 5:
		return "took_ms" + order + "0.25s", present("took_ms", sqlNumber("took_ms")+order+"250")
	case 6:
		return "number(wait)" + order + "2250ms", present("wait", "iif(wait = 'n/a', NULL, CAST(wait AS REAL))"+order+"2.25")
	case 7:
		return "level>=warn", "level IN ('warn', 'error')"
	}
	word := testutil.OneOf(r, "timeout", "CHECK", `"health check"`)
	return word, "msg LIKE '%" + strings.Trim(word, `"`) + "%'"
}

// randomExpr omits brackets at random, since "not", "and" and "or" have the same precedence in SQL.
func randomExpr(r *rand.Rand, depth int) (expr, sql string) {
	if depth == 0 || r.IntN(5) == 0 {
		expr, sql = randomLeaf(r)
		return expr, "(" + sql + ")"
	}
	expr, sql = randomExpr(r, depth-1)
	if r.IntN(4) == 0 {
		expr, sql = "not "+expr, "NOT "+sql
	} else {
		right, rightSQL := randomExpr(r, depth-1)
		op := testutil.OneOf(r, [2]string{" ", " AND "}, [2]string{" and ", " AND "}, [2]string{" or ", " OR "}, [2]string{" OR ", " OR "})
		expr, sql = expr+op[0]+right, sql+op[1]+rightSQL
	}
	if r.IntN(2) == 0 {
		return "(" + expr + ")", "(" + sql + ")"
	}
	return expr, sql
}

func randomFilter(r *rand.Rand) (f filter.Spec, sql string) {
	sql = "true"
	for range r.IntN(3) {
		op := testutil.OneOf(r, "=", "!=", "<", "<=", ">", ">=")
		c := testutil.OneOf(r, [2]string{"gain", "0"}, [2]string{"gain", "-0.5"}, [2]string{"trial", "2"}, [2]string{"id", "1790000000000000007"},
			[2]string{"request.status", "404"}, [2]string{"side", "'sell'"})
		column := strconv.Quote(c[0])
		if op != "!=" && c[0] != "side" {
			column = sqlNumber(c[0])
		}
		f.Where, sql = append(f.Where, c[0]+op+c[1]), sql+" AND "+column+op+c[1]
	}
	if r.IntN(4) > 0 {
		expr, exprSQL := randomExpr(r, 3)
		f.Filters, sql = []string{expr}, sql+" AND ("+exprSQL+")"
	}
	switch r.IntN(6) {
	case 0:
		f.Level, sql = "warn", sql+" AND level IN ('warn', 'error')"
	case 1:
		f.Workers, sql = []string{"!w1"}, sql+" AND worker != 'w1'"
	case 2:
		f.Since, f.Until, sql = "2026-03-10T10:10Z", "2026-03-10T11:20+01:00", sql+" AND time >= '2026-03-10T10:10' AND time < '2026-03-10T10:20'"
	}
	return f, sql
}

// randomQuery returns a query whose last function is a percentile, and the same in SQL with a JSON array for each row.
func randomQuery(r *rand.Rand, where string) (s Spec, sql string) {
	var keys []string
	if r.IntN(4) == 0 {
		seconds := testutil.OneOf(r, 60, 420, 3600)
		s.Every, keys = fmt.Sprint(time.Duration(seconds)*time.Second), append(keys,
			fmt.Sprintf(`strftime('%%Y-%%m-%%dT%%H:%%M:%%SZ', unixepoch(time) / %d * %[1]d, 'unixepoch')`, seconds))
	}
	for _, i := range r.Perm(5)[:r.IntN(3)] {
		name := []string{"trial", "id", "side", "request.status", "worker"}[i]
		s.By, keys = append(s.By, name), append(keys, strconv.Quote(name))
	}
	if r.IntN(4) == 0 {
		s.By, keys = append(s.By, "bucket(bars,250)"), append(keys, sqlNumber("bars")+" / 250 * 250")
	}
	condition, conditionSQL := randomExpr(r, 2)
	x, y, z, percent := testutil.OneOf(r, "gain", "bars"), testutil.OneOf(r, "gain", "id"), testutil.OneOf(r, "side", "id", "trial"), testutil.OneOf(r, 0, 7, 50, 90, 99, 100)
	s.Funcs = strings.Fields(fmt.Sprintf("count sum(%s) avg(%[1]s) min(%s) max(%[2]s) count(%s) distinct(%[3]s) p%d(%[1]s)", x, y, z, percent))
	funcs := fmt.Sprintf("count(*), sum(x), avg(x), min(y), max(y), count(z), count(DISTINCT z), min(x) FILTER (WHERE 100 * rank >= %d * n)", percent)
	s.Funcs = append([]string{"count_if(" + condition + ")", "share(" + condition + ")", "span(time)", "span(id)", "first(seq)", "last(seq)"}, s.Funcs...)
	funcs = `count(*) FILTER (WHERE held), avg(coalesce(held, 0)), unixepoch(max(time)) - unixepoch(min(time)), max(i) - min(i),
		min(unixepoch(time) * 10000 + seq) % 10000, max(unixepoch(time) * 10000 + seq) % 10000, ` + funcs
	partition, rest := "", ""
	if list := strings.Join(keys, ", "); list != "" {
		order := strings.Join(keys, " NULLS LAST, ") + " NULLS LAST"
		if r.IntN(3) == 0 {
			s.Sort, s.Limit, order = "count", 5, "count(*) DESC, "+order+" LIMIT 5"
		}
		having := ""
		if r.IntN(3) == 0 {
			s.Having, having = []string{"count>3 and not distinct(worker)=2"}, " HAVING count(*) > 3 AND count(DISTINCT worker) != 2"
		}
		funcs, partition, rest = list+", "+funcs, "PARTITION BY "+list, "GROUP BY "+list+having+" ORDER BY "+order
	}
	return s, fmt.Sprintf(`SELECT json_array(%s) FROM (SELECT *, row_number() OVER (%s ORDER BY x NULLS LAST) rank, count(x) OVER (%[2]s) n
		FROM (SELECT *, %s x, %s y, %q z, %s i, (%s) held FROM log WHERE %s)) %s;`,
		funcs, partition, sqlNumber(x), sqlNumber(y), z, sqlNumber("id"), conditionSQL, where, rest)
}

func TestResultsMatchSQLite(t *testing.T) {
	compareWithSQLite(t, 4000, 10, func(r *rand.Rand) (filter.Spec, Spec, string) {
		f, where := randomFilter(r)
		spec, sql := randomQuery(r, where)
		return f, spec, sql
	})
}

// compareWithSQLite runs random queries here and in SQLite, which parses the same lines with its own JSON functions. This
// package reads them from two directories that overlap.
func compareWithSQLite(t *testing.T, records int, seedsInCI uint64, newQuery func(*rand.Rand) (f filter.Spec, s Spec, sql string)) {
	if exec.Command("sqlite3", ":memory:", `SELECT '{}'->>'a'`).Run() != nil {
		t.Skip("needs sqlite3 3.38 or newer")
	}
	t.Parallel()
	seeds := uint64(1)
	if os.Getenv("CI") == "true" {
		seeds = seedsInCI
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 31))
		lines := randomRecords(r, records)
		log := logOf(t, lines[:records*5/8], lines[records*3/8:])
		script := "CREATE TABLE raw(j); INSERT INTO raw VALUES ('" + strings.Join(lines, "'),('") + "');\n" + sqlTable
		var ours []*Result
		var asked []string
		for range 40 {
			f, spec, sql := newQuery(r)
			script += "\n" + sql + "\nSELECT 'end';"
			ours, asked = append(ours, runQuery(t, log, f, spec)), append(asked, sql)
		}
		cmd := exec.Command("sqlite3", "-bail", "-list", "-noheader")
		cmd.Stdin = strings.NewReader(script)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for i, theirs := range strings.Split(string(out), "end\n")[:len(ours)] {
			if err := sameRows(ours[i].Rows, strings.Fields(theirs)); err != nil {
				t.Fatalf("seed %d: %v\n%s", seed, err, asked[i])
			}
		}
	}
}

func sameRows(ours [][]json.RawMessage, theirs []string) error {
	if len(ours) != len(theirs) {
		return fmt.Errorf("%d rows, and SQLite has %d", len(ours), len(theirs))
	}
	for n, text := range theirs {
		var row []json.RawMessage
		if err := json.Unmarshal([]byte(text), &row); err != nil {
			return err
		}
		for i, want := range row {
			tolerance := 0.0 // for integers and text
			if i == len(row)-1 {
				tolerance = 0.01
			} else if strings.Contains(string(want), ".") {
				tolerance = 1e-9
			}
			x, bad := strconv.ParseFloat(string(ours[n][i]), 64)
			y, _ := strconv.ParseFloat(string(want), 64)
			if string(ours[n][i]) != string(want) && (bad != nil || tolerance == 0 || string(want) == null || math.Abs(x-y) > tolerance*math.Abs(y)) {
				return fmt.Errorf("column %d of %s, and SQLite has %s", i, ours[n], text)
			}
		}
	}
	return nil
}
