package page

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkRowRecords checks that each row selects as many records as it has counted, and returns those counts.
func checkRowRecords(t *testing.T, address, key string) (counts []int) {
	t.Helper()
	table := getJSON[tableResult](t, address+"table?table="+key)
	for _, row := range table.Rows {
		want := int(row.Cells[slices.Index(table.Columns, "logbraid_records")].(float64))
		got := getJSON[searchResult](t, address+"search?table="+key+"&row="+url.QueryEscape(row.ID))
		if got.Total != want || len(got.Notes) > 0 {
			t.Errorf("table %s: the row %q selects %d records with the notes %q, want %d and none", key, row.ID, got.Total, got.Notes, want)
		}
		counts = append(counts, want)
	}
	return counts
}

func TestRowSelectsItsRecordsAcrossRestartAndDeath(t *testing.T) {
	var log strings.Builder
	seqs := map[string]int{}
	add := func(level, logger, rest, app, worker, run string) {
		seqs[run]++
		fmt.Fprintf(&log, `{"time":"2020-11-21T12:00:00.000000000Z","level":%q,"logger":%q,"msg":%s,"app":%q,"worker":%q,"run":%q,"seq":%d}`+"\n",
			level, logger, rest, app, worker, run, seqs[run])
	}
	restart := func(job string) {
		add("info", "logbraid", `"logbraid collector started","command":"logbraid collect"`, "logbraid", "collector", job)
	}
	work := func(run string, trial int) { add("info", "", fmt.Sprint(`"step","trial":`, trial), "tune", "w1", run) }
	restart("AAAAAAAAAA")
	work("RUN0000001", 1)
	work("RUN0000001", 2)
	restart("BBBBBBBBBB")
	work("RUN0000001", 1)
	work("RUN0000002", 1)
	add("error", "logbraid", `"worker died","dead_run":"RUN0000001","contexts":[{"trial":1},{"trial":2}]`, "tune", "w1", "RUN0000003")
	dir := t.TempDir()
	testutil.AppendFile(t, filepath.Join(dir, "app.jsonl"), log.String())
	s := testutil.Value(ServeDirs(t.Context(), ListenConfig{Address: "127.0.0.1:0", Token: testToken}, []string{dir}))
	defer s.Close()
	for _, key := range []string{"trial", "run,trial"} {
		if got, want := checkRowRecords(t, remote.Name(s.URL)+"/", key), []int{3, 2, 1}; !slices.Equal(got, want) {
			t.Errorf("table %s: got rows with %v records, want %v", key, got, want)
		}
	}
}

func TestRowSelectsItsRecordsWhateverItsKey(t *testing.T) {
	values := []string{`1`, `1.0`, `"1"`, `-0.5`, `1e30`, `true`, `"true"`, `"null"`, `"NaN"`, `""`, `"a*"`, `"ab"`, `"a\tb\n\"c\" or"`, `"ü"`, `"5s"`,
		`"2020-11-21"`, `[1,2]`, `{"a":1}`, `12345678901234567890`, `12345678901234567891`}
	var records []string
	for _, value := range values {
		records = append(records, `"id":`+value, `"request":{"id":`+value+`}`)
	}
	address := serveFields(t, records...)
	for _, key := range []string{"id", "request.id", "level,id"} {
		if got := checkRowRecords(t, address, key); len(got) < len(values)-2 {
			t.Errorf("table %s: got %d rows for %d values", key, len(got), len(values))
		}
	}
	for _, query := range []string{"search?table=id&row=x", "search?table=id&row=x%09", "search?row=x%091", "table?table="} {
		response := testutil.Value(http.Get(address + query + "&token=" + testToken))
		response.Body.Close()
		if response.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: got status %d, want 400", query, response.StatusCode)
		}
	}
}

func TestTableKeepsDigitsAndTypes(t *testing.T) {
	address := serveFields(t, `"id":12345678901234567891,"version":"3.10","loss":0.30000000000000004,"note":"a\u202eb"`)
	got := getJSON[tableResult](t, address+"table?table=id").Rows[0].Cells[1:5]
	if want := []any{"12345678901234567891", "3.10", 0.30000000000000004, `"a\u202eb"`}; !slices.Equal(got, want) {
		t.Errorf("got the cells %#v, want %#v", got, want)
	}
}

func TestLookupOfFewMatchesAmongMoreKeysThanTheLimit(t *testing.T) {
	records := []string{`"id":7,"status":500`}
	for id := range maxQueryGroups + 1 {
		records = append(records, fmt.Sprintf(`"id":%d,"user":"u%[1]d"`, id))
	}
	q := getJSON[queryResult](t, serveFields(t, records...)+"query?func=count&by=user&lookup=user+by+id&filter=status%3D500")
	if len(q.Rows) != 1 || q.Rows[0][0].Text != "u7" {
		t.Errorf("got rows %v, want one for u7", q.Rows)
	}
}
