package wire

import (
	"cmp"
	"encoding/base64"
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
	// Started and Age (in seconds) use the clock of the worker's machine. They are zero if the task's slot has no start.
	Started time.Time       `json:"started,omitzero"`
	Age     float64         `json:"age,omitempty"`
	Fields  json.RawMessage `json:"fields"` // an object
	Host    string          `json:"host,omitempty"`
}

// SortTasks puts the oldest tasks first, and those without an age last.
func SortTasks(tasks []Task) {
	slices.SortStableFunc(tasks, func(a, b Task) int {
		return cmp.Or(cmp.Compare(b.Age, a.Age), cmp.Compare(a.Worker, b.Worker), cmp.Compare(a.PID, b.PID))
	})
}

// A TaskList holds the workers' answers to one TaskQuery. Workers are named as APP/WORKER.
type TaskList struct {
	Tasks      []Task         `json:"tasks"`                // the oldest first
	More       map[string]int `json:"more,omitempty"`       // by worker, the open tasks that it did not list
	Unanswered []string       `json:"unanswered,omitempty"` // workers with an open run that did not answer

	// SeveralHosts is set if the log's workers and collectors do not all run on one host.
	SeveralHosts bool `json:"several_hosts,omitempty"`
}

// MergeTasks joins lists that may overlap: a Go worker and its relay both answer, and several collectors may read one
// stream. A task is taken from the first list that has it.
func MergeTasks(lists ...TaskList) TaskList {
	type identity struct {
		pid         int
		started     time.Time
		run, fields string
	}
	all := TaskList{Tasks: []Task{}, More: map[string]int{}}
	firstIn := map[identity]int{}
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
		all.SeveralHosts = all.SeveralHosts || list.SeveralHosts
	}
	SortTasks(all.Tasks)
	all.Unanswered = mergeUnanswered(lists)
	return all
}

// maxSortedUnanswered is the most names that are sorted. A longer list may be shown in part, so it keeps the newest first.
const maxSortedUnanswered = 10

// mergeUnanswered takes names from the lists in turn, so that the newest of each come first.
func mergeUnanswered(lists []TaskList) (names []string) {
	seen := map[string]bool{}
	lists = slices.Clone(lists)
	for i := 0; len(lists) > 0; i++ {
		lists = slices.DeleteFunc(lists, func(l TaskList) bool { return i >= len(l.Unanswered) })
		for _, list := range lists {
			if name := list.Unanswered[i]; !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	if len(names) <= maxSortedUnanswered {
		slices.Sort(names)
	}
	return names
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

// For "logbraid tasks", a roll call has "tasks":{"id":"TB3XN6K7QJ","limit":20}. A worker answers with a heartbeat as soon as no
// batch is in flight. It adds the header Logbraid-Tasks, with its oldest tasks as JSON in base64:
//
//	{"id":"TB3XN6K7QJ","total":1,"tasks":[{"pid":7,"started":"2026-11-21T10:00:00Z","age":252.1,"fields":{"trial":5}}]}
//
// "age" is in seconds, and "more" counts the tasks that are left out. An answer beyond 60 KiB is split: "total" counts the tasks of
// all parts, and "offset" those of the earlier ones. A relay adds "relay":true, and a worker's own answer for the same task wins.
// Before its first acknowledged batch, a worker answers only if it has tasks, with last=0 and without alive=1. Answers never enter
// the log, but a stream stores them as it does heartbeats.

// TasksHeader is the NATS header that carries a [TaskAnswer], as JSON in base64. The rest of the message is a heartbeat,
// because receivers take any payload for records.
const TasksHeader = "Logbraid-Tasks"

const (
	// MaxTasks is the maximum number of tasks that one run lists.
	MaxTasks = 10_000
	// MaxTasksHeaderLen is the size limit of [TasksHeader] in bytes. JetStream refuses headers of 64 KiB.
	MaxTasksHeaderLen = 60 << 10
)

// TasksRequestPrefix, followed by a limit, requests a [TaskList] from the collectors. It is sent on [ChangeLevelsSubject], which
// operators are already permitted to use. It is not JSON, so it cannot be taken for a change of levels.
const TasksRequestPrefix = "tasks "

// A TaskQuery is the part of a [RollCall] that asks for the open tasks.
type TaskQuery struct {
	ID    string `json:"id"`    // has the form of a run ID
	Limit int    `json:"limit"` // each run lists at most this many, the oldest
}

// Valid reports whether q is well-formed and should be answered.
func (q TaskQuery) Valid() bool { return validRunID(q.ID) && q.Limit > 0 }

// A TaskAnswer is a run's answer to a [TaskQuery], or one part of a long answer.
type TaskAnswer struct {
	ID            string `json:"id"`
	FromRelay     bool   `json:"relay,omitempty"`  // the tasks belong to other processes, which may answer too
	UnlistedCount int    `json:"more,omitempty"`   // open tasks that no part lists
	Total         int    `json:"total"`            // tasks in all parts
	Offset        int    `json:"offset,omitempty"` // tasks in the parts before this one
	Tasks         []Task `json:"tasks,omitempty"`  // without app, worker, run and host, which the message identifies
}

// TaskAnswerBatch returns the Logbraid header of a message with [TasksHeader]. A run without an acknowledged batch does not
// announce heartbeats, because it has not begun to send them.
func TaskAnswerBatch(run string, acked Batch) Batch {
	b := Heartbeat(acked)
	b.Run = run
	b.Alive = acked.Last > 0
	return b
}

// Encode splits a whole answer into header values of at most size bytes. A task too large for one value is counted in UnlistedCount.
func (a TaskAnswer) Encode(size int) (headers []string) {
	const envelope = 192 // upper bound on the JSON around the tasks
	capacity := base64.StdEncoding.DecodedLen(size) - envelope
	parts := [][]Task{nil}
	used := 0
	for _, t := range a.Tasks {
		encoded, err := json.Marshal(t)
		n := len(encoded) + len(",")
		if err != nil || n > capacity {
			a.UnlistedCount++
			continue
		}
		if used+n > capacity {
			parts = append(parts, nil)
			used = 0
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], t)
		used += n
		a.Total++
	}
	offset := 0
	for _, part := range parts {
		a.Offset = offset
		a.Tasks = part
		encoded, _ := json.Marshal(a) // each task was encoded above
		headers = append(headers, base64.StdEncoding.EncodeToString(encoded))
		offset += len(part)
	}
	return headers
}

// ParseTaskAnswer parses the value of [TasksHeader], and reports whether it is valid.
func ParseTaskAnswer(header string) (a TaskAnswer, ok bool) {
	decoded, err := base64.StdEncoding.DecodeString(header)
	if err != nil || json.Unmarshal(decoded, &a) != nil {
		return a, false
	}
	inRange := min(a.UnlistedCount, a.Offset, a.Total) >= 0 && a.Total <= MaxTasks && len(a.Tasks) <= a.Total-a.Offset
	noObject := func(t Task) bool { return len(t.Fields) == 0 || t.Fields[0] != '{' }
	return a, inRange && !slices.ContainsFunc(a.Tasks, noObject)
}
