package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// tasksTimeout bounds a request for tasks. A collector waits two seconds for its workers.
// It names the workers that have not answered by then, but may not know one that has never logged.
const tasksTimeout = 10 * time.Second

// A TaskList is the open tasks of some collectors.
type TaskList struct {
	wire.TaskList
	Parts []verdict.Part `json:"parts,omitempty"` // what the collectors that answered cover, for layout.PartNote
}

// Tasks lists the open tasks of the collectors' workers, up to limit for each run; 0 means as many as possible.
func (c *Client) Tasks(ctx context.Context, limit int) (TaskList, error) {
	switch {
	case c.NATS != nil:
		return c.tasksOverNATS(ctx, limit)
	case c.Dir == "":
		return TaskList{}, errors.New("--http cannot list tasks: use --dir or --nats-url")
	}
	return TasksIn(ctx, []string{c.Dir}, limit)
}

// TasksIn is [Client.Tasks] for log directories on this machine. It returns [status.ErrNotRunning] only if none of them
// has a collector. A standby is an error only if no other collector answers.
func TasksIn(ctx context.Context, dirs []string, limit int) (TaskList, error) {
	ctx, cancel := context.WithTimeout(ctx, tasksTimeout)
	defer cancel()
	lists := make([]wire.TaskList, len(dirs))
	errs := make([]error, len(dirs))
	var wg sync.WaitGroup
	for i, dir := range dirs {
		wg.Go(func() { errs[i] = status.Target{Dir: dir}.Call(ctx, "/tasks", limit, &lists[i]) })
	}
	wg.Wait()
	var parts []verdict.Part
	var standby error
	for i, err := range errs {
		switch {
		case err == nil:
			part, _ := layout.ReadPart(dirs[i]) // the verdict reports a damaged file
			parts = append(parts, part)
		case status.IsStandbyError(err):
			standby = err
		case !errors.Is(err, status.ErrNotRunning):
			return TaskList{}, err
		}
	}
	if len(parts) == 0 {
		return TaskList{}, cmp.Or(standby, errors.Join(errs...))
	}
	return TaskList{wire.MergeTasks(lists...), parts}, nil
}

// tasksOverNATS counts the collectors first, because their replies may be seconds apart.
func (c *Client) tasksOverNATS(ctx context.Context, limit int) (TaskList, error) {
	ctx, cancel := context.WithTimeout(ctx, tasksTimeout)
	defer cancel()
	collectors, err := c.statsOverNATS(ctx)
	if err != nil {
		return TaskList{}, err
	}
	var lists []wire.TaskList
	request := []byte(wire.TasksRequestPrefix + strconv.Itoa(limit))
	err = c.requestMany(ctx, wire.ChangeLevelsSubject(c.prefix()), request, func(reply []byte) (bool, error) {
		var list wire.TaskList
		err := json.Unmarshal(reply, &list)
		lists = append(lists, list)
		return len(lists) < len(collectors), err
	})
	if err != nil {
		return TaskList{}, err
	}
	all := TaskList{TaskList: wire.MergeTasks(lists...)}
	// Missing parts come first, since the note may name only some.
	if n := len(collectors) - len(lists); n > 0 {
		all.Unanswered = slices.Insert(all.Unanswered, 0, fmt.Sprintf("%d of %s", n, english.Count(len(collectors), "collector", "collectors")))
	}
	if partitions := missingPartitions(collectors); len(partitions) > 0 {
		all.Unanswered = slices.Insert(all.Unanswered, 0, "partitions "+wire.FormatRanges(partitions))
	} else { // one note is enough
		all.Parts = status.PartsOf(collectors)
	}
	return all, nil
}

// maxNamedWorkers is how many workers a note names. Collectors list those first that they heard last.
const maxNamedWorkers = 10

// UnansweredNote names the workers whose tasks may be missing from a list, or returns "" if there are none.
func UnansweredNote(list TaskList) string {
	if len(list.Unanswered) == 0 {
		return ""
	}
	names := strings.Join(list.Unanswered[:min(len(list.Unanswered), maxNamedWorkers)], ", ")
	if rest := len(list.Unanswered) - maxNamedWorkers; rest > 0 {
		names += fmt.Sprintf(" and %d more", rest)
	}
	return "no answer from " + text.Printable(names) + ": stopped, disconnected or backlogged"
}
