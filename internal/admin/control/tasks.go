package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// tasksTimeout bounds a request for tasks. A collector waits two seconds for its workers.
const tasksTimeout = 10 * time.Second

var errTasksUnsupported = errors.New("the collector is older than 0.6.0 and cannot list tasks")

// Tasks lists the open tasks of the collectors' workers, up to limit for each run; 0 means as many as possible.
func (c *Client) Tasks(ctx context.Context, limit int) (wire.TaskList, error) {
	switch {
	case c.NATS != nil:
		return c.tasksOverNATS(ctx, limit)
	case c.Dir == "":
		return wire.TaskList{}, errors.New("--http cannot list tasks: use --dir or --nats-url")
	}
	return TasksIn(ctx, []string{c.Dir}, limit)
}

// TasksIn is [Client.Tasks] for log directories on this machine. It returns [status.ErrNotRunning] only if none of them
// has a collector. A standby is an error only if no other collector answers.
func TasksIn(ctx context.Context, dirs []string, limit int) (wire.TaskList, error) {
	ctx, cancel := context.WithTimeout(ctx, tasksTimeout)
	defer cancel()
	lists, errs := make([]wire.TaskList, len(dirs)), make([]error, len(dirs))
	var wg sync.WaitGroup
	for i, dir := range dirs {
		wg.Go(func() { errs[i] = status.Target{Dir: dir}.Call(ctx, "/tasks", limit, &lists[i]) })
	}
	wg.Wait()
	running := false
	var standby error
	for i, err := range errs {
		switch {
		case err == nil:
			running = true
		case status.IsStandbyError(err):
			standby = err
		case status.IsNotFound(err):
			return wire.TaskList{}, fmt.Errorf("%s: %w", dirs[i], errTasksUnsupported)
		case !errors.Is(err, status.ErrNotRunning):
			return wire.TaskList{}, err
		}
	}
	if !running {
		return wire.TaskList{}, cmp.Or(standby, errors.Join(errs...))
	}
	return wire.MergeTasks(lists...), nil
}

// tasksOverNATS counts the collectors first, because their replies may be seconds apart.
func (c *Client) tasksOverNATS(ctx context.Context, limit int) (wire.TaskList, error) {
	ctx, cancel := context.WithTimeout(ctx, tasksTimeout)
	defer cancel()
	collectors, err := c.statsOverNATS(ctx)
	if err != nil {
		return wire.TaskList{}, err
	}
	var lists []wire.TaskList
	request := []byte(wire.TasksRequestPrefix + strconv.Itoa(limit))
	err = c.requestMany(ctx, wire.ChangeLevelsSubject(c.prefix()), request, func(reply []byte) (bool, error) {
		var list wire.TaskList
		err := json.Unmarshal(reply, &list)
		lists = append(lists, list)
		return len(lists) < len(collectors), err
	})
	if refused, ok := errors.AsType[*serviceError](err); ok && refused.code == "400" {
		err = errTasksUnsupported // an old collector treats the request as a malformed level change
	}
	if err != nil {
		return wire.TaskList{}, err
	}
	all := wire.MergeTasks(lists...)
	if n := len(collectors) - len(lists); n > 0 {
		all.Unanswered = append(all.Unanswered, fmt.Sprintf("%d of %d collectors", n, len(collectors)))
	}
	if partitions := missingPartitions(collectors); len(partitions) > 0 {
		all.Unanswered = append(all.Unanswered, "partitions "+wire.FormatRanges(partitions))
	}
	return all, nil
}

// UnansweredNote names the workers whose tasks may be missing from a list, or returns "" if there are none.
func UnansweredNote(list wire.TaskList) string {
	if len(list.Unanswered) == 0 {
		return ""
	}
	return "no answer from " + text.Printable(strings.Join(list.Unanswered, ", ")) +
		": stopped, disconnected, backlogged, or older than 0.6.0"
}
