package page

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var noon = time.Date(2020, 11, 21, 12, 0, 0, 0, time.UTC)

// serveHistory serves a finished log with one record per minute, each from a different worker. w600 has failed.
func serveHistory(t *testing.T) (address string) {
	var log []byte
	for i := range 700 {
		what := `"info","logger":"trades","msg":"closed"`
		if i == 600 {
			what = `"error","logger":"logbraid","msg":"worker failed"`
		}
		log = fmt.Appendf(log, `{"time":"%s","level":%s,"id":%d,"a=\"b":"<%d \"","gain":%d,"app":"etl","worker":"w%[4]d","run":"RUN%07[4]d","seq":1}`+"\n",
			noon.Add(time.Duration(i)*time.Minute).Format("2006-01-02T15:04:05.000000000Z"), what, int64(i)+1790000000000000000, i, i-10)
	}
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), log, 0o600))
	s, err := ServeDirs(t.Context(), ListenConfig{Address: "127.0.0.1:0", Token: testToken}, []string{dir})
	testutil.Must(t, err)
	t.Cleanup(func() { s.Close() })
	return remote.Name(s.URL) + "/"
}

// getJSON decodes a response, or the first event of a stream.
func getJSON[T any](t *testing.T, url string) (v T) {
	t.Helper()
	body := get(t, url, nil).Body
	defer body.Close()
	text, _ := bufio.NewReader(body).ReadString('\n')
	if err := json.Unmarshal([]byte(strings.TrimPrefix(text, "data: ")), &v); err != nil {
		t.Fatalf("%s: %s", url, text)
	}
	return v
}

func TestSearchAndQueryRoutes(t *testing.T) {
	address := serveHistory(t)
	f := getJSON[searchResult](t, address+"search?before=600")
	if c := f.Chart; f.Total != 700 || f.Offset != 500 || len(f.Records) != 100 || f.Records[99].Run != "RUN0000599" ||
		c.From != noon.UnixMilli() || c.Width != 300_000 || len(c.Levels) != 140 || c.Levels[0] != (histogram.LevelCounts{0, 5}) || c.Levels[120] != (histogram.LevelCounts{0, 4, 0, 1}) {
		t.Fatalf("%d, %d earlier, %+v", f.Total, f.Offset, c)
	}
	for _, p := range slices.Delete(f.Records[7].Spans, 2, 3)[1:] { // a click on the worker or any field finds this record alone
		for _, query := range []string{"where=" + url.QueryEscape(p.Where), "filter=" + url.QueryEscape(p.Filter)} {
			if one := getJSON[searchResult](t, address+"search?"+query); one.Total != 1 || one.Records[0].Run != "RUN0000507" {
				t.Errorf("%s finds %d", query, one.Total)
			}
		}
	}
	if f = getJSON[searchResult](t, address+"search?since=2020-11-21T12:05&until=2020-11-21T13:00:00.000Z&where=gain<=0"); f.Total != 6 {
		t.Errorf("%d in a range", f.Total)
	}
	q := getJSON[queryResult](t, address+"query?func=sum(gain)+count&by=id")
	if got := fmt.Sprint(q.Rows[0], len(q.Rows), q.Notes); got != "[{1790000000000000699 id id=1790000000000000699 id=1790000000000000699} {689   } {1   }] 50 [the largest 50 of 699 groups]" {
		t.Error(got)
	}
	if q = getJSON[queryResult](t, address+"query?every=1h"); q.Interval != 3_600_000 || len(q.Rows) != 12 || q.Rows[0][1].Text != "60" {
		t.Errorf("%+v", q)
	}
	for _, wrong := range []string{"search?where=gain", "search?before=-1", "search?since=soon", "query?func=sum(", "query?every=0", "around", "live?job=none"} {
		if a := get(t, address+wrong, nil); a.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %s", wrong, a.Status)
		}
	}
}

func TestFailedWorkerSortsFirstByDefault(t *testing.T) {
	t.Parallel()
	address := serveHistory(t)
	testutil.Until(t, "all workers", func() bool { return getJSON[overview.View](t, address+"view").TotalWorkers == 700 })
	for order, want := range map[string]string{"": "w600failed", "name": "w0", "seen": "w699", "-name": "w699"} {
		if w := getJSON[overview.View](t, address+"view?sort="+order).Workers; len(w) != maxWorkers || w[0].Name+w[0].Failure != want {
			t.Errorf("%q: %d workers, from %+v", order, len(w), w[0])
		}
	}
}

func TestConcurrentViewersAreLimited(t *testing.T) {
	s := newPage(t)
	var last *http.Response
	for range maxReaders {
		last = get(t, s.URL+"/live", nil)
	}
	refused := get(t, s.URL+"/view", nil)
	if text, _ := io.ReadAll(io.LimitReader(refused.Body, 16)); last.StatusCode != http.StatusOK || refused.StatusCode != http.StatusServiceUnavailable || string(text) != "too many viewers" {
		t.Errorf("%s, then %s: %s", last.Status, refused.Status, text)
	}
	last.Body.Close()
	testutil.Until(t, "a free stream", func() bool { return get(t, s.URL+"/view", nil).StatusCode == http.StatusOK })
}

func TestSearchReturnsFilterNotes(t *testing.T) {
	address := serveHistory(t)
	for search, want := range map[string]string{
		"filter=gain!%3Did":                `"gain" is compared with the text "id"`,
		"filter=gain%3Dx+or+level%3Derror": `"gain" is not text`,
		"since=1h":                         "no record is in the time range",
	} {
		for _, route := range []string{"search", "counts", "summary", "query"} {
			notes := getJSON[struct{ Notes []string }](t, strings.TrimSuffix(address, "/")+"/"+route+"?"+search).Notes
			if len(notes) != 1 || !strings.Contains(notes[0], want) {
				t.Errorf("%s?%s: %q, want %s", route, search, notes, want)
			}
		}
	}
}
