package overview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// recordAt returns a record ms milliseconds after noon. what is its JSON from the level's value on.
func recordAt(ms int, what, app, worker, run string) []byte {
	return fmt.Appendf(nil, `{"time":%q,"level":%s,"app":%q,"worker":%q,"run":%q,"seq":1}`,
		noon.Add(time.Duration(ms)*time.Millisecond).Format(jsonline.TimeLayout), what, app, worker, run)
}

const anInfo, anError = `"info","logger":"","msg":"m"`, `"error","logger":"","msg":"m"`

func TestTimeline(t *testing.T) {
	about := func(level, msg, run string) string {
		return fmt.Sprintf(`%q,"logger":"logbraid","msg":%q,"of_app":"a","of_worker":"w10","of_run":%q`, level, msg, run)
	}
	var timeline Timeline
	for _, line := range [][]byte{
		recordAt(0, anInfo, "a", "w10", "C"), recordAt(1, anInfo, "a", "w10", "D"),
		recordAt(5, anInfo, "a", "w2", "A"), recordAt(1007, anError, "a", "w2", "A"),
		recordAt(2000, `"fatal","logger":"logbraid","msg":"worker killed","dead_run":"A"`, "a", "w2", "X"),
		recordAt(3000, anInfo, "a", "w2", "B"),
		recordAt(3001, about("warn", wire.MsgVanished, "B"), "a", "w2", "B"), // printed by a command
		recordAt(9000, about("warn", wire.MsgVanished, "C"), "logbraid", "collector", "Y"),
		recordAt(9000, about("warn", wire.MsgVanished, "D"), "logbraid", "collector", "Y"),
		recordAt(9500, about("info", wire.MsgReappeared, "D"), "logbraid", "collector", "Y"),
	} {
		timeline.Add(line)
	}
	var got []string
	lanes, _ := timeline.Lanes()
	for _, l := range lanes {
		for _, r := range l.Runs {
			got = append(got, fmt.Sprint(l.Name, " ", r.ID, " ", r.First-noon.UnixMilli(), r.Last-noon.UnixMilli(), r.Records, len(r.ErrorTimes), " ", r.Failure))
		}
	}
	if want := []string{"w2 A 5 2000 3 2 killed", "w2 B 3000 3001 2 0 ", "w10 C 0 0 1 0 vanished", "w10 D 1 1 1 0 "}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestTimelineIsBounded(t *testing.T) {
	var timeline Timeline
	timeline.Add(recordAt(0, `"fatal","logger":"","msg":"panic"`, "a", "w1", "FIRST"))
	for i := range maxRunsKept {
		timeline.Add(recordAt(i, anInfo, "a", "w2", fmt.Sprint("R", i)))
		if i%10 == 0 {
			timeline.Add(recordAt(i, anError, "a", "w3", "LONG"))
		}
	}
	lanes, omitted := timeline.Lanes()
	errorTimes := lanes[2].Runs[0].ErrorTimes
	if lanes[0].Failure != "crashed" || omitted == 0 || omitted+len(lanes[1].Runs) != maxRunsKept ||
		len(errorTimes) > maxErrorTimes || len(errorTimes) < maxErrorTimes/4 || errorTimes[len(errorTimes)-1]-errorTimes[0] < maxRunsKept*9/10 {
		t.Errorf("%d omitted, %d marks", omitted, len(errorTimes))
	}
}

// A common value survives any number of rare ones.
func TestFieldCounterKeepsMostFrequentValue(t *testing.T) {
	var values FieldCounter
	for i := range 5000 {
		values.Add(recordAt(0, fmt.Sprintf(`%s,"request":{"id":%d}`, anInfo, []int{i, i, -1}[i%3]), "a", "w1", "R"))
	}
	f := values.fields["request.id"]
	if top := f.MostCommon()[0]; top != (Value{"-1", 1666}) || !f.Truncated || len(f.values) > maxValues || f.Min != -1 || f.Max != 4999 {
		t.Errorf("%+v of %d, %v to %v", top, len(f.values), f.Min, f.Max)
	}
}

func TestTimelineAttributesJobFailureToSoleWorker(t *testing.T) {
	const script, raised, pool = "AAAAAAAAAA", "BBBBBBBBBB", "CCCCCCCCCC"
	const died = `"error","logger":"logbraid","msg":"logbraid job died"`
	run := func(job string) string { return wire.JobRunID(job, wire.NewRunID()) }
	var timeline Timeline
	for _, line := range [][]byte{
		recordAt(0, anInfo, "a", "w1", run(script)), recordAt(1, died, "logbraid", "collector", script),
		recordAt(2, anInfo, "b", "w1", run(raised)),
		recordAt(3, `"info","logger":"logbraid","msg":"logbraid job ended","error":"uncaught exception"`, "logbraid", "master", run(raised)),
		recordAt(4, anInfo, "c", "w1", run(pool)),
		recordAt(5, died+`,"dead_run":"`+run(pool)+`"`, "logbraid", "master", run(pool)),
		recordAt(6, anInfo, "c", "w2", run(pool)),
	} {
		timeline.Add(line)
	}
	var got []string
	lanes, _ := timeline.Lanes()
	for _, l := range lanes {
		got = append(got, l.App+"/"+l.Name+" "+l.Failure)
	}
	if want := []string{"a/w1 died", "b/w1 failed", "c/w1 ", "c/w2 "}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestWorkerFailureStatusComesFromLatestJob(t *testing.T) {
	const failed = `"error","logger":"logbraid","msg":"worker failed"`
	const own = `"info","logger":"logbraid","msg":"logbraid job `
	first, second, silent := wire.NewRunID(), wire.NewRunID(), wire.NewRunID()
	steps := []struct{ job, what, want string }{
		{first, failed, "failed"}, {first, anInfo, "failed"}, {second, anInfo, ""}, {first, failed, ""}, {second, failed, "failed"}, {first, anInfo, "failed"},
		{silent, own + `started","of_app":"a"`, "failed"}, {silent, own + `ended","exit_status":0`, ""},
		{"", failed, "failed"}, {"", `"info","logger":"logbraid","msg":"logbraid collector started"`, "failed"}, {"", anInfo, ""}, // not shared
	}
	for n, last := range steps {
		var timeline Timeline
		activity := NewActivity()
		for i, step := range steps[:n+1] {
			app, worker := "a", "w1"
			if strings.Contains(step.what, `"msg":"logbraid `) {
				app, worker = wire.OwnLogger, map[bool]string{false: wire.JobWorkerName, true: wire.CollectorWorkerName}[step.job == ""]
			}
			line := recordAt(i, step.what, app, worker, wire.JobRunID(step.job, wire.NewRunID()))
			timeline.Add(line)
			activity.Add(line)
		}
		lanes, _ := timeline.Lanes()
		if live := activity.Workers(noon)[0].Failure; live != last.want || lanes[0].Failure != last.want {
			t.Errorf("step %d: live %q, history %q, want %q", n, live, lanes[0].Failure, last.want)
		}
	}
}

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

func TestTimelineLimitsTrackedProcesses(t *testing.T) {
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
