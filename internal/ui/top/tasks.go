package top

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
)

const (
	maxTasks      = 5
	tasksInterval = 3 * time.Second
)

// tasksReply is the latest reply to a request for tasks.
type tasksReply struct {
	list control.TaskList
	err  error
}

// pollTasks sends the open tasks to the screen until ctx ends.
func pollTasks(ctx context.Context, client *control.Client, dirs []string, replies chan<- tasksReply) {
	own := &control.Client{NATS: client.NATS} // a client makes one request at a time, and stats requests must not wait
	defer own.Close()
	for {
		var open tasksReply
		switch {
		case len(dirs) > 0:
			open.list, open.err = control.TasksIn(ctx, dirs, maxTasks)
		case own.NATS != nil:
			open.list, open.err = own.Tasks(ctx, maxTasks)
		default:
			return // HTTP serves only stats
		}
		send(ctx, replies, open)
		if !backoff.Wait(ctx, tasksInterval) {
			return
		}
	}
}

// render formats up to rows tasks. A job without tasks gets no section.
func (r tasksReply) render(rows int) (lines []string) {
	if all := len(r.list.Tasks) + r.list.Unlisted(); all > 0 {
		lines = append(lines, fmt.Sprintf(program.RewriteCommands(`%stasks: %d open, oldest first; "logbraid tasks" lists all`), dim, all))
	}
	showHosts := overview.ShowsTaskHosts(r.list.TaskList)
	for _, t := range r.list.Tasks[:min(len(r.list.Tasks), rows, maxTasks)] {
		worker := text.Printable(t.App + "/" + t.Worker)
		process := fmt.Sprint("pid ", t.PID)
		if showHosts && t.Host != "" {
			process += " on " + text.Printable(t.Host)
		}
		lines = append(lines, fmt.Sprintf("%-24.24s %10s  %s%s%s  %s",
			worker, overview.FormatTaskAge(t), dim, process, reset, overview.FormatTaskFields(t)))
	}
	note := control.UnansweredNote(r.list)
	if r.err != nil && !errors.Is(r.err, status.ErrNotRunning) {
		note = text.Printable(r.err.Error())
	}
	if note != "" {
		lines = append(lines, dim+"tasks: "+note)
	}
	if len(lines) > 0 {
		lines = append(lines, "")
	}
	return lines
}
