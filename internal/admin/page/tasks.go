package page

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/format/recordtext"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
)

const (
	maxTasks = 20
	// tasksTTL is how long all viewers share one response, so that more tabs do not add load on the workers.
	tasksTTL = 2 * time.Second
)

// tasksResult lists the oldest open tasks.
type tasksResult struct {
	Tasks []taskRow `json:"tasks"`
	Total int       `json:"all"`
	Note  string    `json:"note"` // why some may be missing
}

type taskRow struct {
	App    string `json:"app,omitempty"`
	Worker string `json:"worker"`
	Host   string `json:"host,omitempty"` // only if several are involved
	PID    int    `json:"pid"`
	Age    string `json:"age"`
	Fields string `json:"fields"`
	// Filter and Since select the task's records.
	Filter string    `json:"filter"`
	Since  time.Time `json:"since,omitzero"`
}

type taskCache struct {
	mu        sync.Mutex // held while the workers are queried
	fetchedAt time.Time
	last      tasksResult
}

func (p *Page) serveTasks(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(p.fetchTasks()) // fails only if the client has disconnected
}

func (p *Page) fetchTasks() tasksResult {
	c := &p.tasks
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.fetchedAt) < tasksTTL {
		return c.last
	}
	parts := p.watcher.Availability.Parts()
	list, err := overview.Tasks(p.ctx, parts.Available, maxTasks)
	open := tasksResult{
		Tasks: []taskRow{},
		Total: len(list.Tasks) + list.Unlisted(),
		Note:  text.Clip(control.UnansweredNote(list), maxConditionLen),
	}
	if err != nil && !errors.Is(err, status.ErrNotRunning) {
		open.Note = err.Error()
	}
	open.Note = strings.TrimSuffix(strings.Join(append(parts.Notes(), open.Note), "; "), "; ")
	showHosts := overview.ShowsTaskHosts(list.TaskList)
	for _, t := range list.Tasks[:min(len(list.Tasks), maxTasks)] {
		row := newTaskRow(t)
		if showHosts {
			row.Host = text.Printable(t.Host)
		}
		open.Tasks = append(open.Tasks, row)
	}
	c.fetchedAt = time.Now()
	c.last = open
	return open
}

func newTaskRow(t wire.Task) taskRow {
	row := taskRow{
		App:    text.Printable(t.App),
		Worker: text.Printable(t.Worker),
		PID:    t.PID,
		Age:    overview.FormatTaskAge(t),
		Fields: text.Clip(overview.FormatTaskFields(t), maxListedTextLen),
		Filter: "worker=" + filter.Quote(t.Worker),
		Since:  t.Started.UTC().Truncate(time.Millisecond), // a record's time may be coarser than the task's
	}
	for _, f := range recordtext.Split(t.Fields).Fields {
		if condition := newTextSpan(f.Text, f.Key, f.Value).Filter; condition != "" && f.Key != "pid" {
			// In Python's records a task field "pid" is renamed.
			row.Filter += " " + condition
		}
	}
	return row
}
