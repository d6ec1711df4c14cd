package directory

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSummariesOfShortJobsAreNotKept(t *testing.T) {
	const count = 24_000
	const format = `{"time":"2026-03-01T10:00:00.000000000Z","level":"info","logger":%q,"msg":%q,"app":%[1]q,"worker":%[3]q,"run":%q,"seq":1}`
	var text strings.Builder
	for range count {
		fmt.Fprintf(&text, format+"\n", wire.OwnLogger, wire.MsgCollectorStarted, layout.CollectorWorker, wire.NewRunID())
	}
	path := testutil.WriteFile(t, filepath.Join(t.TempDir(), "app.jsonl"), text.String())
	s := New(testutil.Value(Locate(filepath.Dir(path))), Options{})
	files, done, err := s.open()
	testutil.Must(t, err)
	defer done()
	idx := s.newIndex(nil)
	var records uint64
	var end int64
	err = idx.walkForward(t.Context(), files[0], func(z *timeindex.Summary) {
		end = z.To
		for _, counts := range z.Jobs {
			records += counts.Records
		}
	})
	if err != nil || records != count || end != int64(text.Len()) {
		t.Errorf("got %d records in %d bytes, %v; want %d in %d", records, end, err, count, text.Len())
	}
	if kept := len(idx.newest.Zones); kept < 100 || kept >= count {
		t.Errorf("got %d summaries, want a part of the %d", kept, count)
	}
}
