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
)

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// randomRecords have fields that are missing, null or of the wrong type, and times in no order.
func randomRecords(r *rand.Rand, n int) (lines []string) {
	for seq := 1; seq <= n; seq++ {
		fields := ""
		for _, f := range [][2]string{
			{"trial", fmt.Sprint(r.IntN(6)-1, oneOf(r, "", "", ".0"))},
			{"gain", fmt.Sprint(r.NormFloat64() * oneOf(r, 0, 1e-7, 1, 1, 1e4))},
			{"bars", fmt.Sprint(int(r.ExpFloat64() * 300))},
			{"id", fmt.Sprint(1790000000000000000 + r.Int64N(20))},
			{"side", oneOf(r, `"buy"`, `"sell"`, `"ä"`, `"\u00e4"`, `"a\"b"`, `""`)},
			{"request", fmt.Sprintf(`{"gain":1,"status":%d}`, oneOf(r, 200, 404, 500))},
		} {
			if r.IntN(20) == 0 {
				f[1] = oneOf(r, "null", `"n/a"`)
			}
			if r.IntN(10) > 0 {
				fields += fmt.Sprintf(",%q:%s", f[0], f[1])
			}
		}
		lines = append(lines, fmt.Sprintf(`{"time":"2026-03-10T10:%02d:%02d.000000000Z","level":%q,"logger":"t","msg":"m"%s,"app":"a","worker":"w%d","run":"R%[5]d","seq":%d}`,
			r.IntN(30), r.IntN(60), oneOf(r, "debug", "info", "warn", "error"), fields, r.IntN(3), seq))
	}
	return lines
}

const sqlTable = `CREATE TABLE log AS SELECT j->>'time' time, j->>'level' level, j->>'worker' worker, j->>'trial' trial, j->>'gain' gain,
	j->>'bars' bars, j->>'id' id, j->>'side' side, j->>'$.request.status' "request.status" FROM raw;`

func sqlNumber(field string) string {
	return fmt.Sprintf(`iif(typeof(%q) = 'text', NULL, %[1]q)`, field)
}

func randomFilter(r *rand.Rand) (f filter.Spec, sql string) {
	sql = "true"
	for range r.IntN(3) {
		op := oneOf(r, "=", "!=", "<", "<=", ">", ">=")
		c := oneOf(r, [2]string{"gain", "0"}, [2]string{"gain", "-0.5"}, [2]string{"trial", "2"}, [2]string{"id", "1790000000000000007"},
			[2]string{"request.status", "404"}, [2]string{"side", "'sell'"})
		column := strconv.Quote(c[0])
		if op != "!=" && c[0] != "side" {
			column = sqlNumber(c[0])
		}
		f.Where, sql = append(f.Where, c[0]+op+c[1]), sql+" AND "+column+op+c[1]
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
		seconds := oneOf(r, 60, 420, 3600)
		s.Every, keys = fmt.Sprint(time.Duration(seconds)*time.Second), append(keys,
			fmt.Sprintf(`strftime('%%Y-%%m-%%dT%%H:%%M:%%SZ', unixepoch(time) / %d * %[1]d, 'unixepoch')`, seconds))
	}
	for _, i := range r.Perm(5)[:r.IntN(3)] {
		name := []string{"trial", "id", "side", "request.status", "worker"}[i]
		s.By, keys = append(s.By, name), append(keys, strconv.Quote(name))
	}
	x, y, z, percent := oneOf(r, "gain", "bars"), oneOf(r, "gain", "id"), oneOf(r, "side", "id", "trial"), oneOf(r, 0, 7, 50, 90, 99, 100)
	s.Funcs = strings.Fields(fmt.Sprintf("count sum(%s) avg(%[1]s) min(%s) max(%[2]s) count(%s) distinct(%[3]s) p%d(%[1]s)", x, y, z, percent))
	funcs := fmt.Sprintf("count(*), sum(x), avg(x), min(y), max(y), count(z), count(DISTINCT z), min(x) FILTER (WHERE 100 * rank >= %d * n)", percent)
	partition, rest := "", ""
	if list := strings.Join(keys, ", "); list != "" {
		order := strings.Join(keys, " NULLS LAST, ") + " NULLS LAST"
		if r.IntN(3) == 0 {
			s.Sort, s.Limit, order = "count", 5, "count(*) DESC, "+order+" LIMIT 5"
		}
		funcs, partition, rest = list+", "+funcs, "PARTITION BY "+list, "GROUP BY "+list+" ORDER BY "+order
	}
	return s, fmt.Sprintf(`SELECT json_array(%s) FROM (SELECT *, row_number() OVER (%s ORDER BY x NULLS LAST) rank, count(x) OVER (%[2]s) n
		FROM (SELECT *, %s x, %s y, %q z FROM log WHERE %s)) %s;`, funcs, partition, sqlNumber(x), sqlNumber(y), z, where, rest)
}

// SQLite parses the same lines with its own JSON functions. We read them from two directories that overlap.
func TestSameAnswersAsSQLite(t *testing.T) {
	if exec.Command("sqlite3", ":memory:", `SELECT '{}'->>'a'`).Run() != nil {
		t.Skip("needs sqlite3 3.38 or newer")
	}
	t.Parallel()
	seeds := uint64(1)
	if os.Getenv("CI") == "true" {
		seeds = 10
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 31))
		lines := randomRecords(r, 4000)
		log := logOf(t, lines[1500:], lines[:2500])
		script := "CREATE TABLE raw(j); INSERT INTO raw VALUES ('" + strings.Join(lines, "'),('") + "');\n" + sqlTable
		var ours []*Result
		var asked []string
		for range 40 {
			f, where := randomFilter(r)
			spec, sql := randomQuery(r, where)
			script += "\n" + sql + "\nSELECT 'end';"
			ours, asked = append(ours, answer(t, log, f, spec)), append(asked, sql)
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
