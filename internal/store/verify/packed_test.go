//go:build unix

package verify

import (
	"os"
	"testing"

	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPackedRunsAreComparedWithTheFiles(t *testing.T) {
	s := newFixture(t, "", 0, false)
	s.commit(w1, lines(w1, 1, 1), logdir.Run{LastSeq: 1, Ended: true})
	testutil.Must(t, s.dir.Close())
	testutil.Must(t, os.WriteFile(s.generation(0), []byte(lines(w1, 1, 1)+lines(w2, 1, 2)), 0))
	scan, err := ScanPaths(t.Context(), []string{s.path}, Options{})
	testutil.Must(t, err)
	scan.Dirs[0].PackedRuns = "BBBBBBBBBB,3,1,logs.etl.w2 CCCCCCCCCC,4,1,logs.etl.w3"

	scan.Label = func(text string) string { return text }
	rows := rowsOf(expectVerdict(t, "incomplete: 5 records missing", Options{Scans: []Scan{scan}}))
	if len(rows) != 3 || rows[1].LostAtEnd != 1 || rows[2].Worker != "w3" {
		t.Errorf("got %+v, want the end of w2 and all of w3 missing", rows)
	}
}
