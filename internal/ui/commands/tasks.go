package commands

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/table"
)

func newTasksCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "tasks",
		Short: "List what the workers are doing now, oldest first",
		Long: `Tasks lists the open blocks of logbraid.context (Python) and the running calls of
publisher.Do (Go), on every machine that sends to the log. It neither stops nor
signals a worker, and logs nothing. Workers that do not answer within two seconds
are named on standard error: the ten heard last, and a count of the rest.

--filter sees a task's fields, and app, worker, run, host, pid and age (in
seconds). If the task has a field of that name, ours is logbraid_host, logbraid_pid
or logbraid_age. The table has the column host once several hosts are involved.

With --nats-url it reaches all collectors of that server; the user must be allowed
to publish to PREFIX-stats and PREFIX-change-levels.`,
		Example: `  logbraid tasks
  logbraid tasks --filter "age>10m worker=gpu*"
  logbraid tasks --filter trial=17 --json`,
		Args: cli.NoArgs,
	}
	var q tableFlags
	fs := c.Flags()
	fs.StringArrayVar(&q.spec.Filters, "filter", nil, "an `expression` as for \"logbraid logs\": \"age>10m or trial=17\"")
	addZoneFlag(fs, &q.zone)
	q.addFormatFlags(fs)
	addControlFlags(fs)
	fs.Lookup("dir").Usage = "The log directory, or the URL of its page. Several are shown as one log. [$LOGBRAID_DIR]"
	_ = fs.MarkHidden("http") // HTTP stats need no token, so they do not expose task fields
	c.RunE = func(c *cobra.Command, _ []string) error {
		var problems problem.List
		selected := q.request(&problems).Filter
		matcher := filter.NewMatcher(selected)
		q.checkFormat(&problems)
		if err := problems.Err(); err != nil {
			return err
		}
		list, err := fetchTasks(c, fs)
		if errors.Is(err, status.ErrNotRunning) {
			return fmt.Errorf(program.RewriteCommands(`%w; "logbraid errors" shows the tasks that a job's end cut short`), err)
		}
		if err != nil {
			return err
		}
		open := len(list.Tasks)
		showHosts := overview.ShowsTaskHosts(list.TaskList)
		list.Tasks = slices.DeleteFunc(list.Tasks, func(t wire.Task) bool { return !matcher.Match(taskAsRecord(t)) })
		if q.json || q.csv {
			err = q.write(c.OutOrStdout(), tasksExportTable(list.Tasks, q.zone))
		} else if len(list.Tasks) > 0 {
			err = tasksTable(list.Tasks, showHosts).WriteText(c.OutOrStdout())
		}
		printPartNote(c.ErrOrStderr(), list.Parts, layout.Question{Apps: selected.RequiredApps(), Live: true})
		printTaskNotes(c.ErrOrStderr(), list, open)
		return err
	}
	return c
}

func fetchTasks(c *cobra.Command, fs *pflag.FlagSet) (control.TaskList, error) {
	dirs, loaded := loadDirsSetting(fs)
	overNATS := fs.Changed("nats-url") || fs.Changed("nats-url-file")
	if slices.ContainsFunc(dirs, remote.IsURL) && !overNATS {
		if err := loaded.JoinProblems(); err != nil {
			return control.TaskList{}, err
		}
		return overview.Tasks(c.Context(), dirs, 0)
	}
	client, err := controlClient(c)
	if err != nil {
		return control.TaskList{}, err
	}
	defer client.Close()
	if client.Dir == "" {
		return client.Tasks(c.Context(), 0)
	}
	return control.TasksIn(c.Context(), dirs, 0)
}

// taskAsRecord encodes a task as a record, for the filter. The task's own fields take precedence over host, pid and age.
func taskAsRecord(t wire.Task) []byte {
	line := fmt.Appendf(nil, `{"time":"%s","level":"info","logger":"","msg":""`, t.Started.UTC().Format(jsonline.TimeLayout))
	add := func(key string, value any) {
		encoded, _ := json.Marshal(value) // cannot fail: the value was decoded from JSON
		line = append(append(jsonline.AppendString(append(line, ','), key), ':'), encoded...)
	}
	addOurs := func(key string, value any) {
		add("logbraid_"+key, value)
		if jsonline.Lookup(t.Fields, key) == nil {
			add(key, value)
		}
	}
	for key, value := range jsonline.Fields(t.Fields) {
		add(string(jsonline.Unescape(key)), json.RawMessage(value))
	}
	if t.Host != "" {
		addOurs("host", t.Host)
	}
	addOurs("pid", t.PID)
	if !t.Started.IsZero() {
		addOurs("age", t.Age)
	}
	add("app", t.App)
	add("worker", t.Worker)
	add("run", t.Run)
	add("seq", 1)
	return append(line, '}')
}

func tasksTable(tasks []wire.Task, showHosts bool) *table.Table {
	t := &table.Table{Columns: []string{"worker", "pid", "age", "fields"}}
	if showHosts {
		t.Columns = slices.Insert(t.Columns, 1, "host")
	}
	severalApps := slices.ContainsFunc(tasks, func(task wire.Task) bool { return task.App != tasks[0].App })
	for _, task := range tasks {
		if severalApps {
			task.Worker = task.App + "/" + task.Worker
		}
		row := []any{task.Worker, task.PID, overview.FormatTaskAge(task), orNil(overview.FormatTaskFields(task))}
		if showHosts {
			row = slices.Insert(row, 1, orNil(task.Host))
		}
		t.Add(row...)
	}
	return t
}

// tasksExportTable returns the table for JSON and CSV. Add new columns only at the end.
func tasksExportTable(tasks []wire.Task, zone *time.Location) *table.Table {
	t := &table.Table{Columns: []string{"app", "worker", "run", "pid", "started", "age", "fields", "host"}}
	for _, task := range tasks {
		var started, age any
		if !task.Started.IsZero() {
			started = timezone.Convert(task.Started, zone)
			age = task.Age
		}
		t.Add(task.App, task.Worker, task.Run, task.PID, started, age, task.Fields, orNil(task.Host))
	}
	return t
}

// printTaskNotes explains a list that is empty or may be incomplete. open is its length before the filter.
// An incomplete list does not change the exit code.
func printTaskNotes(stderr io.Writer, list control.TaskList, open int) {
	for _, worker := range slices.Sorted(maps.Keys(list.More)) {
		printNotes(stderr, fmt.Sprintf("and %d more in %s, which has too many to list", list.More[worker], text.Printable(worker)))
	}
	if open > 0 && len(list.Tasks) == 0 {
		printNotes(stderr, fmt.Sprintf("no task matches; %d open", open))
	}
	if note := control.UnansweredNote(list); note != "" {
		printNotes(stderr, note)
	} else if open+list.Unlisted() == 0 {
		printNotes(stderr, "no open tasks; a task is a block of logbraid.context in Python, or a call of publisher.Do in Go")
	}
}
