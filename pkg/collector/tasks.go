package collector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/wakeup"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Task is an open block of logbraid.context in Python, or a running call of publisher.Do. It has the fields App, Worker,
// Run, Host, PID, Started, Age (in seconds) and Fields (a JSON object). Host, Started and Age are zero if the worker
// does not report them.
type Task = wire.Task

// A TaskList has the open Tasks, oldest first. More counts, by APP/WORKER, those that were left out. Unanswered names the
// workers that did not answer: they are stopped, disconnected or backlogged. Its first ten are those
// that were heard last. SeveralHosts is set if a worker of the log has run on another host than its collector.
type TaskList = wire.TaskList

const (
	// tasksTimeout is how long a question waits for a run that the collector knows.
	tasksTimeout = 2 * time.Second
	// tasksIdleTimeout is how long it waits for one more answer. A run that has logged nothing is unknown until it answers.
	tasksIdleTimeout = 300 * time.Millisecond
)

// Tasks asks the workers for their open tasks, and waits up to two seconds for the answers. Each run lists its oldest, up
// to limit; zero means the maximum of 10,000. Nothing is written to the log.
func (c *Collector) Tasks(ctx context.Context, limit int) (TaskList, error) {
	w := c.writer
	switch {
	case !c.conn.IsConnected():
		return TaskList{}, errors.New("ask for tasks: the collector is not connected to NATS")
	case w.presence.heartbeatRequestsDenied.Load():
		w.presence.rollCallWanted.Store(true)
		return TaskList{}, fmt.Errorf("ask for tasks: the collector's NATS user may not publish to %q", c.levels.subject)
	case w.role() == RoleStandby:
		return TaskList{}, errStandby
	}
	if limit <= 0 {
		limit = wire.MaxTasks
	}
	question := wire.TaskQuery{ID: wire.NewRunID(), Limit: limit}
	s := &taskQuery{answers: map[record.Identity]wire.TaskAnswer{}, arrived: make(chan struct{}, 1)}
	s.severalHosts = layout.HasSeveralHosts(w.dir.Path())
	w.taskQueries.Store(question.ID, s)
	defer w.taskQueries.Delete(question.ID)

	asked := w.table.runsToQuery()
	call := wire.RollCall{Collector: w.collectorRun.id.Run, ActiveWorkerCount: int(w.presence.busyRunCount.Load()), TaskQuery: question}
	if err := c.conn.Publish(c.levels.subject, call.Encode()); err != nil {
		return TaskList{}, fmt.Errorf("ask for tasks: %w", err)
	}
	for timeout := time.After(tasksTimeout); ; {
		select {
		case <-s.arrived:
		case <-time.After(tasksIdleTimeout):
			if unanswered, keepWaiting := s.unansweredWorkers(asked, w.table.runsToQuery()); !keepWaiting {
				return s.list(unanswered), nil
			}
		case <-timeout:
			unanswered, _ := s.unansweredWorkers(asked, w.table.runsToQuery())
			return s.list(unanswered), nil
		case <-ctx.Done():
			return TaskList{}, fmt.Errorf("ask for tasks: %w", context.Cause(ctx))
		}
	}
}

var errStandby = errors.New("ask for tasks: this collector is the standby; ask the active one")

// A queriedRun is a run that may have tasks.
type queriedRun struct {
	worker    string // APP/WORKER
	responds  bool   // an answer is worth waiting for
	silentFor int64  // seconds; 0 if it responds
}

// runsToQuery returns the runs that may have tasks.
func (t *runTable) runsToQuery() map[record.Identity]queriedRun {
	t.mu.Lock()
	defer t.mu.Unlock()
	open := map[record.Identity]queriedRun{}
	now := t.clock().Unix()
	for _, r := range t.runs {
		if r.subject == "" || r.committed.ended || !t.collectsFrom(r.id.App, r.id.Worker) {
			continue
		}
		responds := r.committed.sendsHeartbeats && !r.committed.vanished
		mayBeFrozen := r.contact.wasHeard() && !r.committed.verdictState.settled.End
		worker := r.id.App + "/" + r.id.Worker
		if responds {
			open[r.id] = queriedRun{worker: worker, responds: true}
		} else if mayBeFrozen {
			open[r.id] = queriedRun{worker: worker, silentFor: 1 + max(now-r.changedAt, r.changedAt-now)}
		}
	}
	return open
}

// A taskQuery gathers the answers to one question.
type taskQuery struct {
	arrived      chan struct{} // holds a token after an answer
	severalHosts bool

	mu      sync.Mutex
	answers map[record.Identity]wire.TaskAnswer // each with the tasks of all its parts so far
}

// handleTaskAnswer passes an answer to its query. One that is invalid, late or for another collector is ignored.
func (w *writer) handleTaskAnswer(from *runState, header string) {
	part, valid := wire.ParseTaskAnswer(header)
	if s, open := w.taskQueries.Load(part.ID); valid && open {
		for i := range part.Tasks {
			part.Tasks[i].Host = from.host
		}
		s.(*taskQuery).add(from.id, part)
	}
}

func (q *taskQuery) add(from record.Identity, part wire.TaskAnswer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	earlier := q.answers[from].Tasks
	if part.Offset != len(earlier) {
		return // redelivered, or after a lost part
	}
	for i := range part.Tasks {
		t := &part.Tasks[i]
		t.App = from.App
		t.Worker = from.Worker
		t.Run = from.Run
	}
	part.Tasks = append(earlier, part.Tasks...)
	q.answers[from] = part
	wakeup.Send(q.arrived)
}

// unansweredWorkers names the workers whose runs were asked, are still open and have not answered in full, the longest
// silent last. keepWaiting reports whether one of them is worth waiting for.
func (q *taskQuery) unansweredWorkers(asked, open map[record.Identity]queriedRun) (workers []string, keepWaiting bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var silent []queriedRun
	for id := range asked {
		a, begun := q.answers[id]
		answered := begun && len(a.Tasks) == a.Total
		if r, isOpen := open[id]; isOpen && !answered {
			silent = append(silent, r)
			keepWaiting = keepWaiting || r.responds
		}
	}
	slices.SortFunc(silent, func(a, b queriedRun) int {
		return cmp.Or(cmp.Compare(a.silentFor, b.silentFor), cmp.Compare(a.worker, b.worker))
	})
	for _, r := range silent {
		workers = append(workers, r.worker)
	}
	return workers, keepWaiting
}

// list prefers a worker's own answer to its relay's, since the task's records have the worker's run.
func (q *taskQuery) list(unanswered []string) TaskList {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := []TaskList{{Unanswered: unanswered, SeveralHosts: q.severalHosts}}
	relayed := []TaskList{}
	for id, a := range q.answers {
		list := TaskList{Tasks: a.Tasks, More: map[string]int{id.App + "/" + id.Worker: a.UnlistedCount + a.Total - len(a.Tasks)}}
		if a.FromRelay {
			relayed = append(relayed, list)
		} else {
			own = append(own, list)
		}
	}
	return wire.MergeTasks(slices.Concat(own, relayed)...)
}
