package overview

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// writeRunsWithGaps writes a log in which every other run lacks its first record.
func writeRunsWithGaps(t *testing.T, runs int) (dirs []string) {
	var text strings.Builder
	for n := range runs {
		fmt.Fprintf(&text, `{"time":"2026-01-01T00:00:00.000000000Z","level":"info","logger":"x","msg":"y",`+
			`"app":"ci","worker":"w%d","run":"R%09[1]d","seq":%d}`+"\n", n, 1+n%2)
	}
	dir := t.TempDir()
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), text.String())
	return []string{dir}
}

func TestVerifyByURLGivesTheRowsOfTheDirectory(t *testing.T) {
	dirs := writeRunsWithGaps(t, 2500)
	want, err := Verify(t.Context(), dirs, verify.Options{})
	testutil.Must(t, err)
	handlers := Config{Dirs: dirs}.Handlers(t.Context(), func(context.Context, *remote.Writer) func() { return func() {} })
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(remote.VersionHeader, "1")
		handlers[callScan](w, r)
	}))
	defer page.Close()
	got, err := Verify(t.Context(), []string{page.URL}, verify.Options{})
	testutil.Must(t, err)
	if got.Lost != 1250 || !reflect.DeepEqual(slices.Collect(got.Runs.All()), slices.Collect(want.Runs.All())) {
		t.Errorf("got %d runs and %d lost, want the rows of the directory", got.Runs.Len(), got.Lost)
	}
}

func TestScansTakeTurns(t *testing.T) {
	dirs := writeRunsWithGaps(t, 1)
	synctest.Test(t, func(t *testing.T) {
		var started, heartbeats atomic.Int32
		release := make(chan struct{})
		handlers := Config{Dirs: dirs}.Handlers(t.Context(), func(context.Context, *remote.Writer) func() {
			started.Add(1)
			return func() { <-release }
		})
		abandoned, abandon := context.WithCancel(t.Context())
		var calls sync.WaitGroup
		call := func(ctx context.Context, name string) {
			serve := remote.WithProbe(handlers[name], func() { heartbeats.Add(1) })
			request := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", strings.NewReader("{}"))
			calls.Go(func() { serve(httptest.NewRecorder(), request) })
			synctest.Wait()
		}
		call(t.Context(), callScan)
		call(abandoned, callScan)
		call(t.Context(), callScan)
		time.Sleep(time.Minute)
		if started.Load() != 1 || heartbeats.Load() < 3*59 {
			t.Errorf("got %d scans and %d heartbeats, want 1 scan and heartbeats for all readers", started.Load(), heartbeats.Load())
		}
		abandon()
		synctest.Wait()
		close(release)
		calls.Wait()
		if started.Load() != 2 {
			t.Errorf("got %d scans, want one for each of the 2 readers that waited", started.Load())
		}
	})
}
