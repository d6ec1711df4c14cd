package aggregate

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// orders returns a log with each record's time in several forms, and a time on the day of its middle three records.
func orders(t *testing.T) (log *reader.Log, now time.Time) {
	midnight := time.Date(2026, 3, 11, 0, 0, 0, 0, time.FixedZone("", 3600))
	var lines []string
	for i, d := range []time.Duration{-100 * time.Hour, 0, 12 * time.Hour, 18*time.Hour + 1500, 100 * time.Hour} {
		at := midnight.Add(d)
		lines = append(lines, fmt.Sprintf(`{"time":%[1]q,"level":"info","logger":"","msg":"m","utc":%[1]q,"due":%q,`+
			`"aware":%q,"day":%q,"us":%q,"clock":%q,"when":"today","app":"a","worker":"w","run":"R","seq":%d}`,
			at.UTC().Format("2006-01-02T15:04:05.000000000Z"), at.Format(time.DateTime),
			at.In(time.FixedZone("", -5*3600)).Format(time.DateTime+"-07:00"), at.Format(time.DateOnly),
			at.Format("01/02/2006"), at.Format("15:04"), i+1))
	}
	return logOf(t, lines), midnight.Add(13 * time.Hour)
}

func suggestedExpr(t *testing.T, notes []string) string {
	t.Helper()
	if !oneNote(notes, "write the expression ") {
		t.Fatalf("got the notes %q, want one with an expression", notes)
	}
	_, quoted, _ := strings.Cut(notes[0], "write the expression ")
	return quoted[1 : len(quoted)-1]
}

func TestMisreadTimeGetsASpellingThatWorks(t *testing.T) {
	log, now := orders(t)
	count := func(t *testing.T, spec filter.Spec, want int) (notes []string) {
		t.Helper()
		f, err := spec.Parse(now)
		testutil.Must(t, err)
		q, _ := Spec{}.Parse()
		r, err := Run(t.Context(), log, reader.Request{Selection: reader.Selection{Filter: f}}, q)
		testutil.Must(t, err)
		if got := string(r.Rows[0][0]); got != fmt.Sprint(want) {
			t.Errorf("%q %q: got %s records, want %d", spec.Filters, spec.Where, got, want)
		}
		return r.Notes
	}
	for _, tt := range []struct {
		expr    string
		literal int
		meant   int
	}{
		{"due<today", 5, 1}, {"due>yesterday", 0, 4}, {"due<now", 5, 3}, {`due<"3 days ago"`, 5, 1},
		{"due>10:30", 5, 3}, {"due<2026/03/11", 5, 1},
		{"due=today", 0, 3}, {"due!=today", 5, 2}, {"due=2026-03-11", 0, 3},
		{"utc<today", 5, 1}, {"utc<=today", 5, 2}, {"utc=today", 0, 3},
		{"aware>today", 0, 3}, {"aware>=today", 0, 4}, {"day<today", 5, 1}, {"day=today", 0, 3}, {"day=now", 0, 3},
		{"time=today", 1, 3}, {"time!=today", 4, 2}, {"time=2026-03-15", 0, 1},
		{"time=2026-03-11T18:00", 0, 1}, {"time=2026-03-11T17:00:00.000001Z", 0, 1},
	} {
		t.Run(tt.expr, func(t *testing.T) {
			for _, spec := range []filter.Spec{{Filters: []string{tt.expr}}, {Where: []string{tt.expr}}} {
				notes := count(t, spec, tt.literal)
				expr := suggestedExpr(t, notes)
				if isInstant := strings.HasSuffix(tt.expr, "Z"); filter.IsMisread(notes[0]) == isInstant {
					t.Errorf("got %q, want it to fail the answer unless the time has seconds", notes[0])
				}
				if notes := count(t, filter.Spec{Filters: []string{expr}}, tt.meant); len(notes) > 0 {
					t.Errorf("%s: got the notes %q, want none", expr, notes)
				}
			}
		})
	}
	for expr, want := range map[string]int{
		"due>=2026-03-11T12:00": 3, "due=2026-03-11T12:00:00": 1, `utc>"2026-03-11 12:00"`: 2, "aware>=2026-03-11T11:00Z": 3,
		"due<2026-03-11": 1, `due>="2026-03-11 12:00"`: 3, "day=2026-03-11": 3, "day=2026-03-12": 0, "clock>10:30": 3,
		"when=today": 5, "when=yesterday": 0, "time>=today": 4, "time=2026-03-11T12:00": 1,
	} {
		if notes := count(t, filter.Spec{Filters: []string{expr}}, want); len(notes) > 0 {
			t.Errorf("%s: got the notes %q, want none", expr, notes)
		}
	}
	if notes := count(t, filter.Spec{Filters: []string{"us<today"}}, 5); !oneNote(notes, "not read as a time") {
		t.Errorf("us<today: got the notes %q, want one on the time", notes)
	}
}

func TestMisreadTimeInHavingGetsASpellingThatWorks(t *testing.T) {
	log, _ := orders(t)
	for _, having := range []string{"last(time)=2026-03-15", "last(due)>2026/03/14"} {
		r := runQuery(t, log, filter.Spec{}, Spec{Having: []string{having}, Zone: time.UTC})
		expr := suggestedExpr(t, r.Notes)
		r = runQuery(t, log, filter.Spec{}, Spec{Having: []string{expr}, Zone: time.UTC})
		if len(r.Rows) != 1 || len(r.Notes) > 0 {
			t.Errorf("%s: got %s and the notes %q, want one row and no note", expr, r.Rows, r.Notes)
		}
	}
}
