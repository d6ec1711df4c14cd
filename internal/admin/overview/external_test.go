package overview

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRecordsWithTheirOwnAppOrWorkerAreCounted(t *testing.T) {
	for key, workers := range map[string]int{"service": 1, "app": 3, "worker": 3} {
		path := filepath.Join(t.TempDir(), "shop.log")
		for n := range 6 {
			testutil.AppendFile(t, path, fmt.Sprintf(`{"level":"error","msg":"m","time":"2026-12-01T10:00:0%dZ",%q:"n%d"}`+"\n", n, key, n%3))
		}
		log := testutil.Value(reader.Open(path))
		activity := NewActivity()
		var timeline Timeline
		testutil.Must(t, log.Read(t.Context(), reader.Request{}, func(f reader.Result) error {
			activity.Add(f.Line)
			timeline.Add(f.Line)
			return nil
		}))
		if got := len(activity.Workers(time.Now())); activity.records != 6 || activity.errors != 6 || got != workers {
			t.Errorf("%s: got %d records, %d errors and %d workers, want 6, 6 and %d", key, activity.records, activity.errors, got, workers)
		}
		if lanes, _ := timeline.Lanes(); len(lanes) != workers || int(lanes[0].Errors) != 6/workers {
			t.Errorf("%s: got the lanes %+v, want %d that share 6 errors", key, lanes, workers)
		}
	}
}

func TestFileIsCountedOnce(t *testing.T) {
	const text = "1999-03-10 10:00:00 INFO up\n1999-03-10 10:00:01 ERROR the disk has failed\n"
	for name, content := range map[string]string{"plain.log": text, "old.log.gz": testutil.Gzip(text)} {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), name)
			testutil.WriteFile(t, path, content)
			w := Start(path, time.Time{}, func() (status.Report, bool) { return status.Report{}, false })
			defer w.Close()
			time.Sleep(5 * time.Second)
			if v := w.View(); v.Errors != 1 || v.Notice != "" {
				t.Errorf("%s: got %d errors and the notice %q, want 1 and none", name, v.Errors, v.Notice)
			}
		})
	}
}
