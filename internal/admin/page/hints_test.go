package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLiveHints(t *testing.T) {
	const misspelt = `no record has the field "levl"; did you mean "level"?`
	for _, c := range []struct {
		query   string
		records int
		want    hintsResult
	}{
		{"filter=levl=error", 0, hintsResult{}},
		{"filter=levl=error", 1, hintsResult{Notes: []string{misspelt}}},
		{"filter=levl=error", maxHintRecords + 1, hintsResult{Notes: []string{misspelt, "only the newest 10,000 records were checked"}}},
		{"filter=levl=error&matched", 1, hintsResult{Settled: true}},
		{"filter=levl=error+or+etl&matched", 1, hintsResult{Notes: []string{misspelt}}},
		{"filter=level=fatal", 1, hintsResult{Settled: true}},
		{"filter=logbraid_job=ABC", 1, hintsResult{Settled: true}},
	} {
		dir := t.TempDir()
		testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), strings.Repeat(record1+"\n", c.records))
		r := httptest.NewRequest(http.MethodGet, "/hints?"+c.query, nil)
		req := reader.Request{Selection: reader.Selection{Filter: testutil.Value(filter.SpecFromURL(r.URL.Query()).Parse(time.Now()))}}
		got, err := liveHints(r, testutil.Value(reader.Open(dir)), req)
		if err != nil || fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%s on %d records: got %+v, %v; want %+v", c.query, c.records, got, err, c.want)
		}
	}
}
