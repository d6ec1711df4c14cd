package reader

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// manyLines is more than the hints parse before they narrow, and enough for a parallel search.
var manyLines = strings.Repeat(numberedLines(100, 1), 3*taskSize/200)

func withField(level record.Level, field string) string {
	return strings.Replace(line("w2", 2, level, "rare"), `"n":2`, field, 1)
}

func where(t *testing.T, conditions ...string) filter.Filter {
	t.Helper()
	f, err := filter.Spec{Where: conditions}.Parse(noon)
	testutil.Must(t, err)
	return f
}

func TestMissingFieldHintNamesRareSimilarField(t *testing.T) {
	l := newLog(t)
	testutil.AppendFile(l.t, l.path, manyLines+withField(record.Warn, `"users":"user"`)+manyLines+"damaged\n")
	var notes []string
	req := Request{Selection: Selection{Filter: where(t, "n=1", "user=bob")}}
	testutil.Must(l.t, open(t, l.path).Read(t.Context(), req, func(f Result) error {
		notes = append(notes, f.Notice)
		return nil
	}))
	if want := `no record has the field "user"; did you mean "users"?`; len(notes) != 2 || notes[1] != want {
		t.Errorf("notes %q, want %q last", notes, want)
	}
}

// One record has the field, and the search itself has no reason to parse that record.
func TestRareFieldIsNotReportedAbsent(t *testing.T) {
	rare := withField(record.Info, `"user":"ann"`)
	for name, text := range map[string]string{
		"plain":     rare,
		"escaped":   withField(record.Info, `"\u0075ser":"ann"`),
		"rewritten": `{"user" : "ann", ` + rare[1:],
	} {
		l := newLog(t)
		testutil.AppendFile(l.t, l.path, manyLines+text+manyLines)
		f := where(t, "n=99", "user=bob", "absent=1")
		ofWorker, later := f, f
		ofWorker.Workers, later.Since = []string{"w1"}, noon.Add(time.Hour)
		for i, req := range []Request{
			{Selection: Selection{Filter: f}},
			{Selection: Selection{Filter: f, Last: 3}},
			{Selection: Selection{Filter: ofWorker}},
			{Selection: Selection{Filter: ofWorker, ContextRecords: 1}},
			{Selection: Selection{Filter: later}},
		} {
			notes := wantRead(t, open(t, l.path), req, notice)
			if !strings.HasPrefix(notes, `no record has the field "absent"`) {
				t.Errorf("%s, request %d: %s", name, i, notes)
			}
		}
	}
}

func TestFieldOfExternalFileIsNotReportedAbsent(t *testing.T) {
	l, other := newLog(t), filepath.Join(t.TempDir(), "other.log")
	testutil.AppendFile(l.t, l.path, manyLines)
	testutil.WriteFile(l.t, other, "time=2026-01-02T03:04:05Z level=info msg=hello user=ann\n")
	f := where(t, "user=bob")
	f.Level = record.Error
	wantRead(t, open(t, l.path, other), Request{Selection: Selection{Filter: f}})
}
