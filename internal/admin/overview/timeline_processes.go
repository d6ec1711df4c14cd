package overview

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// maxProcessesShown bounds the processes of one run. Beyond it, the oldest that did not fail are omitted.
const maxProcessesShown = 500

// A processKey identifies one of the processes that share a run, as in a Python pool.
type processKey struct {
	run string
	pid int
}

// pidOf returns a record's field "pid", or 0 if it is missing or not a valid process ID.
func (t *Timeline) pidOf(line []byte) int {
	if !bytes.Contains(line, []byte(`"pid":`)) {
		return 0
	}
	if t.pid == nil {
		t.pid = jsonline.NewPicker("pid")
	}
	t.pid.Pick(line)
	pid, err := strconv.ParseUint(string(t.pid.Values[0]), 10, 31)
	if err != nil {
		return 0
	}
	return int(pid)
}

func (t *Timeline) processOf(run *Run, pid int, at int64) *Run {
	key := processKey{run.ID, pid}
	if process := t.processes[key]; process != nil {
		return process
	}
	if t.processes == nil {
		t.processes = map[processKey]*Run{}
	} else if len(t.processes) >= maxRunsKept {
		for _, old := range expendable(t.processes) {
			delete(t.processes, processKey{old.ID, old.PID})
			t.marks -= len(old.Marks)
		}
	}
	run.AllProcesses++
	t.processes[key] = &Run{ID: run.ID, PID: pid, First: at, Last: at, gap: 1}
	return t.processes[key]
}

// attachProcesses sets Processes in the runs that are pools.
func (t *Timeline) attachProcesses() {
	byRun := map[string][]*Run{}
	for _, process := range t.processes {
		byRun[process.ID] = append(byRun[process.ID], process)
	}
	for id, run := range t.runs {
		if !run.isPool() {
			run.AllProcesses = 0
			continue
		}
		processes := byRun[id]
		slices.SortFunc(processes, byImportance)
		run.Processes = processes[max(0, len(processes)-maxProcessesShown):]
		slices.SortFunc(run.Processes, func(a, b *Run) int { return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.PID, b.PID)) })
	}
}

// isPool reports whether several processes have logged in a run. If few records have a pid, it is taken for an application
// field, as in a supervisor's "child started".
func (r *Run) isPool() bool {
	return r.childDied || r.AllProcesses > 1 && 2*r.withPID >= r.Records
}
