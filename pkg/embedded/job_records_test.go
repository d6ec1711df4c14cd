package embedded

import (
	"os"
	"strings"
	"testing"

	logreader "github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func jobsIn(t *testing.T, dir string) map[string]logreader.Job {
	t.Helper()
	log, err := logreader.Open(dir)
	testutil.Must(t, err)
	list, err := log.Jobs(t.Context(), nil)
	testutil.Must(t, err)
	jobs := map[string]logreader.Job{}
	for _, j := range list {
		jobs[j.ID] = j
	}
	return jobs
}

func TestJobExistsWhenStartReturns(t *testing.T) {
	needs.Sockets(t)
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.Share = true
	var masters []*Master
	for range 3 { // a leader and two standbys
		m := start(t, cfg)
		masters = append(masters, m)
		if j := jobsIn(t, cfg.Dir)[m.Job()]; j.Status != logreader.Running || !strings.Contains(j.Command, os.Args[0]) {
			t.Errorf("job %d: %+v, want a running job with %v in its command", len(masters), j, os.Args[0])
		}
	}
	testutil.Must(t, masters[1].Close(testutil.Context(t)))
	testutil.Must(t, masters[0].Close(testutil.Context(t)))
	func() { // the last has taken over by the time that it closes
		defer func() { _ = recover() }()
		defer masters[2].Close(testutil.Context(t))
		panic("boom")
	}()
	jobs := jobsIn(t, cfg.Dir)
	for i, want := range []logreader.Status{logreader.Ended, logreader.Ended, logreader.Failed} {
		if j := jobs[masters[i].Job()]; j.Status != want || masters[i].Stats().Collector.Written > 1 {
			t.Errorf("job %d: %+v, %+v; want status %v and at most 1 written",
				i+1, j, masters[i].Stats().Collector.Totals, want)
		}
	}
	if text := string(readFile(t, cfg.Dir+"/app.jsonl")); len(jobs) != 3 || strings.Count(text, "logbraid job ended") != 3 {
		t.Errorf("got %d jobs, want 3, and 3 end records in:\n%s", len(jobs), text)
	}
}
