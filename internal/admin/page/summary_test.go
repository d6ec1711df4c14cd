package page

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Groups, fields, runs and the download cover exactly the records that a search finds.
func TestFilterAppliesToAllRoutes(t *testing.T) {
	address := serveHistory(t)
	id := getJSON[summary](t, address+"summary").Groups[0].ID
	for query, want := range map[string]struct{ records, groups int }{
		"": {700, 1}, "group=" + id: {1, 1}, "filter=" + url.QueryEscape("gain<0 or level=error"): {11, 1}, "until=2020-11-21T13:00": {60, 0}, "filter=nothing": {0, 0},
	} {
		s, r := getJSON[summary](t, address+"summary?"+query), getJSON[timelineResult](t, address+"runs?"+query)
		file, _ := io.ReadAll(get(t, address+"download?"+query, nil).Body)
		got := []int{getJSON[searchResult](t, address+"search?"+query).Total, int(s.Total), len(r.Lanes), strings.Count(string(file), "\n")}
		if !slices.Equal(got, slices.Repeat([]int{want.records}, 4)) || len(s.Groups) != want.groups || want.records > 0 && int(s.Fields[0].Count) != want.records {
			t.Errorf("%s: %v records, %d groups", query, got, len(s.Groups))
		}
		for _, g := range s.Groups {
			if at := slices.Index(g.Chart, 1); len(g.Chart) != len(s.Chart.Levels) || at < 0 || s.Chart.Levels[at][3] != 1 {
				t.Errorf("%s: the group's chart is %v", query, g.Chart)
			}
		}
	}
	for _, route := range []string{"summary", "runs", "download"} {
		for _, wrong := range []string{"filter=(", "group=nosuch", "job=nosuch"} {
			if a := get(t, address+route+"?"+wrong, nil); a.StatusCode != http.StatusBadRequest || a.Header.Get("Content-Disposition") != "" {
				t.Errorf("%s?%s: %s", route, wrong, a.Status)
			}
		}
	}
}

func TestFieldsAndColumns(t *testing.T) {
	address := serveHistory(t)
	fields := map[string]string{}
	for _, f := range getJSON[summary](t, address+"summary").Fields {
		fields[f.Name] = fmt.Sprint(f.Distinct, " ", f.Range, " ", f.Values[0].Filter, " ", f.Values[0].Count)
	}
	if fields["msg"] != "2 <nil> msg=closed 699" || !strings.HasPrefix(fields["gain"], "0 &[-10 689]") || fields["seq"] != "" {
		t.Errorf("%q", fields)
	}
	if f := getJSON[searchResult](t, address+"search?limit=300&column=gain&column=none"); len(f.Records) != 300 || fmt.Sprint(f.Records[0].Cells) != "[{390 gain gain=390 gain=390} {   }]" {
		t.Errorf("%d records, from %+v", len(f.Records), f.Records[0])
	}
	a := get(t, address+"download?format=csv&column=gain&column=msg&worker=w1", nil)
	const want = "time,level,logger,worker,msg,error,gain,fields\n2020-11-21T12:01:00.000000000Z,info,trades,w1,closed,,-9," +
		`"{""id"":1790000000000000001,""a=\""b"":""<1 \""""}"` + "\n"
	if file, _ := io.ReadAll(a.Body); string(file) != want || !strings.Contains(a.Header.Get("Content-Disposition"), "log.csv") {
		t.Errorf("%v: %s", a.Header, file)
	}
}

func TestJobThatDiedIsShown(t *testing.T) {
	dir := t.TempDir()
	const start = `{"time":"2020-03-10T03:00:00.000000000Z","level":"info","logger":"logbraid","msg":"logbraid collector started","command":"./etl",` +
		`"app":"logbraid","worker":"collector","run":%q,"seq":1}` + "\n"
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), fmt.Appendf(nil, start+start, "AAAAAAAAAA", "BBBBBBBBBB"), 0o600))
	s, err := ServeDirs(t.Context(), ListenConfig{Address: "127.0.0.1:0", Token: testToken}, []string{dir})
	testutil.Must(t, err)
	defer s.Close()
	if list := getJSON[[]jobRow](t, remote.Name(s.URL)+"/jobs"); len(list) != 2 || list[1].Status != "died" || list[1].Command != "./etl" {
		t.Errorf("%+v", list)
	}
	for query, want := range map[string]int{"": 1, "job=1": 1, "job=last": 0, "app=other": 0} {
		if lines := getJSON[[]string](t, remote.Name(s.URL)+"/endings?"+query); len(lines) != want {
			t.Errorf("%s: %q", query, lines)
		}
	}
}

func TestSplitAggregates(t *testing.T) {
	got := splitAggregates(` count,sum (number(x))  share(a=")" or b=1,2) p99(`)
	if want := []string{"count", "sum (number(x))", `share(a=")" or b=1,2)`, "p99("}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	formulas := []string{"sum(a)/count()", "100 * (max(a) - min(a)) / count", "count", "sum(a-b)+ 1", "count() -"}
	if got := splitAggregates(strings.Join(formulas, " ") + ", count"); !slices.Equal(got, append(formulas, "count")) {
		t.Errorf("%q", got)
	}
}

func TestExternalLogIsNotReportedAsDamaged(t *testing.T) {
	path := filepath.Join(t.TempDir(), "other.log")
	testutil.WriteFile(t, path, "2026-03-10 10:00:00 ERROR disk full\n")
	s, err := ServeDirs(t.Context(), ListenConfig{Address: "127.0.0.1:0", Token: testToken}, []string{path})
	testutil.Must(t, err)
	defer s.Close()
	report := overview.NewReportFunc(t.Context(), []string{path})
	var v string
	testutil.Until(t, "the verdict", func() bool {
		r, _ := report()
		v = r.Verdict.String()
		return !strings.Contains(v, "are being verified")
	})
	if groups := getJSON[summary](t, remote.Name(s.URL)+"/summary").Groups; len(groups) != 1 || !strings.HasPrefix(v, "unknown") {
		t.Errorf("%d groups; %s", len(groups), v)
	}
}
