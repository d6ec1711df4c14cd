package overview

import (
	"fmt"
	"slices"
	"testing"
)

func withPID(what string, pid any) string { return fmt.Sprintf(`%s,"pid":%v`, what, pid) }

const childKilled = `"fatal","logger":"logbraid","msg":"child process killed","signal":"SIGKILL"`

func TestTimelineOfProcesses(t *testing.T) {
	for name, c := range map[string]struct {
		records []string
		failure string // of the run
		want    []string
	}{
		"a pool": {[]string{withPID(anInfo, 9), withPID(anInfo, 7), withPID(anError, 8), withPID(childKilled, 7), anInfo, withPID(anInfo, 9)},
			"", []string{"9: 0-5, 2, 0 ", "7: 1-3, 2, 1 killed", "8: 2-2, 1, 1 "}},
		"a child that never logged": {[]string{anInfo, anInfo, withPID(childKilled, 7)}, "", []string{"7: 2-2, 1, 1 killed"}},
		"the script is killed": {[]string{withPID(anInfo, 7), withPID(anInfo, 8), withPID(`"fatal","logger":"logbraid","msg":"worker killed","dead_run":"R"`, 7)},
			"killed", []string{"7: 0-2, 2, 1 killed", "8: 1-1, 1, 0 "}},
		"one process":  {records: []string{withPID(anInfo, 7), withPID(anInfo, 7)}},
		"a supervisor": {records: []string{anInfo, withPID(anInfo, 7), anInfo, withPID(anInfo, 8), anInfo}},
		"no process IDs": {records: []string{withPID(anInfo, `"a"`), withPID(anInfo, -1), withPID(anInfo, 1<<40), withPID(anInfo, 1.5),
			anInfo + `,"of":{"a":1,"pid":7}`, anInfo + `,"of":{"a":1,"pid":8}`}},
	} {
		var timeline Timeline
		for ms, what := range c.records {
			timeline.Add(recordAt(ms, what, "a", "w1", "R"))
		}
		lanes, _ := timeline.Lanes()
		run := lanes[0].Runs[0]
		var got []string
		for _, p := range run.Processes {
			got = append(got, fmt.Sprintf("%d: %d-%d, %d, %d %s", p.PID, p.First-noon.UnixMilli(), p.Last-noon.UnixMilli(), p.Records, p.Errors, p.Failure))
		}
		if !slices.Equal(got, c.want) || run.TotalProcesses != len(c.want) || run.Failure != c.failure || int(run.Records) != len(c.records) {
			t.Errorf("%s: %q of %+v", name, got, run)
		}
	}
}

func TestProcessesAreBounded(t *testing.T) {
	var timeline Timeline
	timeline.Add(recordAt(0, withPID(childKilled, 1), "a", "w1", "R"))
	for i := range maxRunsKept {
		timeline.Add(recordAt(i, withPID(anInfo, i+2), "a", "w1", "R"))
	}
	lanes, _ := timeline.Lanes()
	run := lanes[0].Runs[0]
	if len(timeline.processes) > maxRunsKept || len(run.Processes) != maxProcessesShown || run.TotalProcesses != maxRunsKept+1 ||
		run.Processes[0].Failure != "killed" || run.Processes[maxProcessesShown-1].PID != maxRunsKept+1 {
		t.Errorf("%d kept, %d shown of %d, the first %+v", len(timeline.processes), len(run.Processes), run.TotalProcesses, run.Processes[0])
	}
}
