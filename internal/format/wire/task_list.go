package wire

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// A Task is an open block of logbraid.context in Python, or a running call of publisher.Do.
type Task struct {
	App    string `json:"app,omitempty"`
	Worker string `json:"worker,omitempty"`
	Run    string `json:"run,omitempty"`
	PID    int    `json:"pid"`
	// Started and Age (in seconds) use the clock of the worker's machine. A Python module before 0.6.0 leaves them zero.
	Started time.Time       `json:"started,omitzero"`
	Age     float64         `json:"age,omitempty"`
	Fields  json.RawMessage `json:"fields"` // an object
}

// SortTasks puts the oldest tasks first, and those without an age last.
func SortTasks(tasks []Task) {
	slices.SortStableFunc(tasks, func(a, b Task) int {
		return cmp.Or(cmp.Compare(b.Age, a.Age), cmp.Compare(a.Worker, b.Worker), cmp.Compare(a.PID, b.PID))
	})
}

// A TaskList holds the workers' answers to one TaskQuestion. Workers are named as APP/WORKER.
type TaskList struct {
	Tasks      []Task         `json:"tasks"`                // the oldest first
	More       map[string]int `json:"more,omitempty"`       // by worker, the open tasks that it did not list
	Unanswered []string       `json:"unanswered,omitempty"` // workers with an open run that did not answer
}

// MergeTasks joins lists that may overlap: a Go worker and its relay both answer, and several collectors may read one
// stream. A task is taken from the first list that has it.
func MergeTasks(lists ...TaskList) TaskList {
	type identity struct {
		pid         int
		started     time.Time
		run, fields string
	}
	all, firstIn := TaskList{Tasks: []Task{}, More: map[string]int{}}, map[identity]int{}
	for i, list := range lists {
		for _, t := range list.Tasks {
			id := identity{pid: t.PID, started: t.Started.UTC(), fields: string(t.Fields)}
			if t.Started.IsZero() {
				id.run = t.Run // pids repeat on other machines
			}
			if first, seen := firstIn[id]; !seen || first == i {
				firstIn[id] = i
				all.Tasks = append(all.Tasks, t)
			}
		}
		for worker, n := range list.More {
			if n > all.More[worker] {
				all.More[worker] = n
			}
		}
		all.Unanswered = append(all.Unanswered, list.Unanswered...)
	}
	SortTasks(all.Tasks)
	slices.Sort(all.Unanswered)
	all.Unanswered = slices.Compact(all.Unanswered)
	return all
}

// Truncate keeps the n oldest tasks of a merged list, and counts the others in More.
func (l *TaskList) Truncate(n int) {
	n = min(n, len(l.Tasks))
	for _, t := range l.Tasks[n:] {
		l.More[t.App+"/"+t.Worker]++
	}
	l.Tasks = l.Tasks[:n]
}

// Unlisted returns the sum of More.
func (l TaskList) Unlisted() (sum int) {
	for _, n := range l.More {
		sum += n
	}
	return sum
}
