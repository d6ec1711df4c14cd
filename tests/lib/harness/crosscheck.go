//go:build unix

package harness

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/tests/lib/checker"
)

// CrossCheck compares the result of "collector verify" for a destination with the checker's report. The two share no code and
// read the same files. Check calls it for every log; a test that uses the checker directly should call it too. It skips
// filtered and text destinations, which verify cannot judge.
func CrossCheck(t testing.TB, d checker.Destination, report *checker.Report) {
	t.Helper()
	if d.Select != nil || d.Format != checker.JSON {
		return
	}
	files, err := d.Files, error(nil)
	if files == nil {
		files, err = checker.Generations(d.Path)
		if err != nil {
			t.Fatalf("verify: %v", err)
		}
	}
	v, err := verify.CheckFiles(context.Background(), files, verify.Options{})
	if err != nil {
		t.Fatalf("verify %s: %v", d.Path, err)
	}
	if diffs := DiffReports(v, report); diffs != "" {
		t.Errorf("%s: collector verify and the checker disagree: %s", d.Path, diffs)
	}
}

// DiffReports describes how the two reports differ. It returns "" if they agree.
func DiffReports(v *verify.Report, report *checker.Report) string {
	var diffs []string
	differ := func(what string, v, c any) {
		diffs = append(diffs, fmt.Sprintf("%s %v, not %v", what, v, c))
	}
	// verify counts every line that is not a record as torn; the checker distinguishes several kinds.
	broken := report.Counts[checker.Torn] + report.Counts[checker.Invalid]
	if (v.Torn > 0) != (broken > 0) {
		differ("torn lines", v.Torn, broken)
	}
	if v.Lines != uint64(report.Lines) {
		differ("lines", v.Lines, report.Lines)
	}
	if broken+report.Counts[checker.BadKeys] > 0 { // it is ambiguous which run such lines belong to
		return strings.Join(diffs, "; ")
	}
	s := report.Seqs
	if v.Runs.Len() != report.Runs {
		differ("runs", v.Runs.Len(), report.Runs)
	}
	if v.Missing != s.Missing {
		differ("missing", v.Missing, s.Missing)
	}
	if v.Lost != s.Unexplained {
		differ("lost", v.Lost, s.Unexplained)
	}
	if v.Duplicates != uint64(s.Duplicates) {
		differ("twice", v.Duplicates, s.Duplicates)
	}
	// verify accepts files in any order, so it checks the order only within each file.
	onlyVerify := v.OutOfOrder > 0 && s.OutOfOrder == 0
	onlyChecker := v.OutOfOrder == 0 && s.OutOfOrder > 0
	if onlyVerify || onlyChecker && report.Files == 1 {
		differ("out of order", v.OutOfOrder, s.OutOfOrder)
	}
	intact := s.Unexplained == 0 && s.Duplicates == 0 && v.OutOfOrder == 0
	if ok := v.Records > 0 && intact; v.OK != ok {
		differ("the verdict is", v.OK, ok)
	}
	return strings.Join(diffs, "; ")
}
