// Package top shows a running log in the terminal: verdict, rates, tasks, workers, error groups, and the log of one worker.
package top

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// Run takes over the terminal until the user quits or ctx ends. With several dirs it shows their collectors, of which at
// least one must be running. Otherwise it shows the collectors that client reaches. Times are shown in zone; nil means UTC.
func Run(ctx context.Context, client *control.Client, dirs []string, zone *time.Location) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fetchStats := func() (status.Report, error) {
		ctx, cancel := context.WithTimeout(ctx, overview.StatsTimeout)
		defer cancel()
		return client.Stats(ctx)
	}
	report := func() (status.Report, bool) {
		r, err := fetchStats()
		return r, err == nil
	}
	if len(dirs) > 1 {
		if _, err := reader.Open(dirs...); err != nil {
			return err
		}
		report = overview.NewReportFunc(ctx, dirs)
	}
	if _, running := report(); !running {
		_, err := fetchStats()
		if errors.Is(err, status.ErrNoSocket) {
			return err
		}
		if err != nil {
			return fmt.Errorf(program.RewriteCommands(`%w; "logbraid serve" shows a finished log`), err)
		}
	}
	watch := overview.Config{Dirs: dirs, Since: time.Now().Add(-overview.Lookback), Report: report}.Start()
	defer watch.Close()
	s := &topScreen{watcher: watch, dirs: dirs, zone: zone, view: overview.View{OK: true, Headline: "Reading the log ..."}}
	program := tea.NewProgram(s, tea.WithContext(ctx))
	s.redraw = func() { program.Send(struct{}{}) }
	go pollTasks(ctx, client, dirs, program.Send)
	_, err := program.Run()
	if errors.Is(err, tea.ErrInterrupted) {
		return nil
	}
	return err
}

// sortOrders maps each sort key to an order of the workers.
var sortOrders = map[string]string{"f": "failure", "r": "rate", "e": "errors", "n": "name"}

// topScreen is what top shows: the overview, or the log of one worker.
type topScreen struct {
	watcher       *overview.Watcher
	dirs          []string
	zone          *time.Location
	redraw        func() // any goroutine may call it
	view          overview.View
	tasks         tasksReply
	width, height int

	sortKey       string // the key that selected the workers' order
	filter        string
	editingFilter bool   // the user is typing the filter
	selected      string // app/worker; "" selects the first

	log *workerLog // nil while the overview is shown
}

// pollView fetches the next view in the background, so that a hung collector cannot block the keys.
func (s *topScreen) pollView(after time.Duration) tea.Cmd {
	return tea.Tick(after, func(time.Time) tea.Msg { return s.watcher.View() })
}

// Init implements tea.Model.
func (s *topScreen) Init() tea.Cmd { return s.pollView(200 * time.Millisecond) }

// Update implements tea.Model.
func (s *topScreen) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		s.width, s.height = msg.Width, msg.Height
	case overview.View:
		s.view = msg
		return s, s.pollView(time.Second)
	case tasksReply:
		s.tasks = msg
	case tea.KeyPressMsg:
		return s, s.handleKey(msg.String(), msg.Text)
	}
	return s, nil
}

func (s *topScreen) handleKey(key, text string) tea.Cmd {
	switch {
	case key == "ctrl+c", key == "q" && !s.editingFilter:
		if s.log != nil {
			s.log.cancelRead()
		}
		return tea.Quit
	case s.log != nil:
		if key == "esc" {
			s.log.cancelRead()
			s.log = nil
		} else {
			s.log.handleKey(key, s.pageHeight())
		}
	case s.editingFilter:
		switch key {
		case "enter":
			s.editingFilter = false
		case "esc":
			s.editingFilter = false
			s.filter = ""
		case "backspace":
			_, n := utf8.DecodeLastRuneInString(s.filter)
			s.filter = s.filter[:len(s.filter)-n]
		default:
			s.filter += text
		}
	case sortOrders[key] != "":
		s.sortKey = key
	case key == "/", key == "esc":
		s.editingFilter = key == "/"
		s.filter = ""
	case key == "up", key == "k":
		s.moveSelection(-1)
	case key == "down", key == "j":
		s.moveSelection(1)
	case key == "enter":
		if workers, selected := s.workers(); len(workers) > 0 && len(s.dirs) > 0 {
			s.log = openWorkerLog(s.dirs, workers[selected], s.zone, s.redraw)
		}
	}
	return nil
}

// pageHeight returns how many log lines fit on the screen.
func (s *topScreen) pageHeight() int { return max(1, s.height-2) }

func (s *topScreen) moveSelection(down int) {
	if workers, selected := s.workers(); len(workers) > 0 {
		s.selected = fullName(workers[max(0, min(selected+down, len(workers)-1))])
	}
}

func fullName(w overview.Worker) string { return w.App + "/" + w.Name }

// workers returns the sorted workers that match the filter, and the index of the selected one.
func (s *topScreen) workers() (list []overview.Worker, selected int) {
	for _, w := range s.view.Workers {
		if strings.Contains(fullName(w), s.filter) {
			list = append(list, w)
		}
	}
	list = overview.SortWorkers(list, sortOrders[s.sortKey])
	return list, max(0, slices.IndexFunc(list, func(w overview.Worker) bool { return fullName(w) == s.selected }))
}
