package feedback

import (
	"fmt"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

func TestWhichRecordsAreOwn(t *testing.T) {
	const job, ownRun, otherRun, plainRun = "JOBAAAAAAA", "JOBAAAAAAA-RUNAAAAAAA", "JOBBBBBBBB-RUNAAAAAAA", "RUNAAAAAAA"
	for name, c := range map[string]struct {
		job, app, worker, run, logger string
		age                           time.Duration
		caughtUp, want                bool
	}{
		"of this job":                {job, "etl", "w1", ownRun, "stdout", time.Hour, false, true},
		"of another job":             {job, "etl", "w1", otherRun, "stdout", -time.Hour, true, false},
		"of another worker":          {job, "etl", "w2", ownRun, "stdout", -time.Hour, true, false},
		"of another app":             {job, "web", "w1", ownRun, "stdout", -time.Hour, true, false},
		"about the worker":           {job, "etl", "w1", ownRun, "logbraid", -time.Hour, true, false},
		"no job, from the backlog":   {"", "etl", "w1", plainRun, "stdout", time.Hour, false, false},
		"no job, new":                {"", "etl", "w1", plainRun, "stdout", -time.Hour, false, true},
		"no job, new with old times": {"", "etl", "w1", plainRun, "stdout", time.Hour, true, true},
	} {
		t.Setenv("_LOGBRAID_STDOUT", "1:2")
		t.Setenv("_LOGBRAID_JOB", c.job)
		t.Setenv("LOGBRAID_APP", "etl")
		t.Setenv("LOGBRAID_WORKER", "w1")
		d := FromEnv(t.Context())
		if c.caughtUp {
			d.CaughtUp()
		}
		line := fmt.Appendf(nil, `{"time":%q,"level":"info","logger":%q,"msg":"row","app":%q,"worker":%q,"run":%q,"seq":1}`,
			time.Now().Add(-c.age).UTC().Format("2006-01-02T15:04:05.000000000Z"), c.logger, c.app, c.worker, c.run)
		if got := d.Check(line); (got != "") != c.want {
			t.Errorf("%s: got the warning %q, want one: %v", name, got, c.want)
		}
		if got := d.Check(line); got != "" {
			t.Errorf("%s: got a second warning: %s", name, got)
		}
	}
}

func TestNoDetectorOutsideAJob(t *testing.T) {
	t.Setenv("LOGBRAID_APP", "etl")
	t.Setenv("LOGBRAID_WORKER", "w1")
	if d := FromEnv(t.Context()); d != nil {
		t.Errorf("got %+v for names that the user has exported, want nil", d)
	}
}
