package errorlist

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// list returns the output and the notes for a log with one error.
func list(t *testing.T, o Options) (out string, notes []string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "shop.log")
	const line = `time=2020-03-10T10:00:00Z level=error msg="cannot place the order: the exchange has refused the connection"` + "\n"
	testutil.WriteFile(t, path, line)
	var b strings.Builder
	o.Dirs, o.Out = []string{path}, &b
	o.Show = func(f reader.Result) error {
		notes = append(notes, f.Notice)
		return nil
	}
	testutil.Must(t, Run(t.Context(), o))
	return b.String(), notes
}

func TestColumnsAreHiddenOnlyOnNarrowTerminal(t *testing.T) {
	const whole = `^count +first +last +workers +id +what\n1 .*refused the connection\n$`
	for width, want := range map[int]string{0: whole, 200: whole, 80: `^count +last +id +what\n1 .{70,78}\n {34}refused the connection\n$`} {
		if out, _ := list(t, Options{Width: width}); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%d columns:\n%s", width, out)
		}
	}
}

func TestTimeRangeNoteDoesNotMakeResultPartial(t *testing.T) {
	f, err := filter.Spec{Since: "1h"}.Parse(time.Now())
	testutil.Must(t, err)
	out, notes := list(t, Options{Request: reader.Request{Selection: reader.Selection{Filter: f}}})
	if out != "no warnings or errors match the filters\n" || len(notes) != 1 || !strings.Contains(notes[0], "the log runs from 2020-03-") {
		t.Errorf("%q, %q", out, notes)
	}
}

func TestAllClearGivesItsGroundsOnlyOnATerminal(t *testing.T) {
	for terminal, want := range map[bool]string{
		false: "nothing went wrong",
		true:  "nothing went wrong: no warning or error was logged, and no job failed",
	} {
		if got := noErrorsMessage(nil, terminal); got != want {
			t.Errorf("terminal %v: got %q, want %q", terminal, got, want)
		}
	}
}
