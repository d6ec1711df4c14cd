package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/record"
)

func newTopCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "top",
		Short: "Watch a running log in the terminal: workers, rates, what goes wrong",
		Long: `Top shows whether every record arrives, who logs how much, and what goes wrong. It
works for every collector of this machine and for every program that is a master:
name its log directory.

Keys: r, e, n sort the workers by records/s, errors, name; / finds workers; up and
down choose one, enter shows its log. There e goes to the error before, n to the
next, f to the live log, and escape back. q ends it.`,
		Example: `  collector top
  collector top --dir /var/log/etl`,
		Args: cobra.NoArgs,
	}
	type topSettings struct {
		Dir string `envconfig:"LOGBRAID_DIR"`
	}
	cli.AddSettings(c.Flags(), new(topSettings))
	c.RunE = func(c *cobra.Command, _ []string) error {
		s := topSettings{Dir: "logs"}
		if err := settings.Load(settings.Source{Flag: cli.Given(c.Flags())}, &s).Check(); err != nil {
			return err
		}
		if !term.IsTerminal(int(os.Stdout.Fd())) {
			return errors.New("top needs a terminal; \"collector stats\" prints the same numbers once")
		}
		return top(c.Context(), s.Dir)
	}
	return c
}

func top(ctx context.Context, dir string) error {
	ask := func() (status.Report, error) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		return status.Target{Dir: dir}.Stats(ctx)
	}
	if _, err := ask(); err != nil {
		return err
	}
	watch := overview.Start(dir, time.Now().Add(-overview.Slots*overview.Slot), func() (status.Report, bool) {
		r, err := ask()
		return r, err == nil
	})
	defer watch.Close()
	s := &topScreen{watch: watch, dir: dir, order: "n", now: overview.View{OK: true, Verdict: "Reading the log ..."}}
	program := tea.NewProgram(s, tea.WithContext(ctx))
	s.redraw = func() { program.Send(struct{}{}) }
	_, err := program.Run()
	if errors.Is(err, tea.ErrInterrupted) {
		return nil
	}
	return err
}

// topScreen is what top shows: the overview, or the log of one worker.
type topScreen struct {
	watch         *overview.Watch
	dir           string
	redraw        func() // any goroutine may call it
	now           overview.View
	width, height int

	order  string // of the workers: the key that chose it
	filter string
	typing bool   // the filter
	chosen string // app/worker; "": the first

	log *workerLog // nil: the overview
}

// look gets the next view in the background: a collector that hangs must not block the keys.
func (s *topScreen) look(after time.Duration) tea.Cmd {
	return tea.Tick(after, func(time.Time) tea.Msg { return s.watch.View() })
}

// Init implements tea.Model.
func (s *topScreen) Init() tea.Cmd { return s.look(200 * time.Millisecond) }

// Update implements tea.Model.
func (s *topScreen) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		s.width, s.height = msg.Width, msg.Height
	case overview.View:
		s.now = msg
		return s, s.look(time.Second)
	case tea.KeyPressMsg:
		return s, s.key(msg.String(), msg.Text)
	}
	return s, nil
}

func (s *topScreen) key(key, text string) tea.Cmd {
	switch {
	case key == "ctrl+c", key == "q" && !s.typing:
		if s.log != nil {
			s.log.close()
		}
		return tea.Quit
	case s.log != nil:
		if key == "esc" {
			s.log.close()
			s.log = nil
		} else {
			s.log.key(key, s.page())
		}
	case s.typing:
		switch key {
		case "enter":
			s.typing = false
		case "esc":
			s.typing, s.filter = false, ""
		case "backspace":
			_, n := utf8.DecodeLastRuneInString(s.filter)
			s.filter = s.filter[:len(s.filter)-n]
		default:
			s.filter += text
		}
	case key == "r", key == "e", key == "n":
		s.order = key
	case key == "/", key == "esc":
		s.typing, s.filter = key == "/", ""
	case key == "up", key == "k":
		s.move(-1)
	case key == "down", key == "j":
		s.move(1)
	case key == "enter":
		if workers, chosen := s.workers(); len(workers) > 0 {
			s.log = openWorkerLog(s.dir, workers[chosen], s.redraw)
		}
	}
	return nil
}

// page is how many lines of a log the screen has room for.
func (s *topScreen) page() int { return max(1, s.height-2) }

func (s *topScreen) move(down int) {
	if workers, chosen := s.workers(); len(workers) > 0 {
		s.chosen = fullName(workers[max(0, min(chosen+down, len(workers)-1))])
	}
}

func fullName(w overview.Worker) string { return w.App + "/" + w.Name }

// workers are those that the filter lets pass, in order.
func (s *topScreen) workers() (list []overview.Worker, chosen int) {
	for _, w := range s.now.Workers {
		if strings.Contains(fullName(w), s.filter) {
			list = append(list, w)
		}
	}
	slices.SortStableFunc(list, func(a, b overview.Worker) int {
		switch s.order {
		case "r":
			return cmp.Compare(b.Rate, a.Rate)
		case "e":
			return cmp.Compare(b.Errors, a.Errors)
		}
		return 0
	})
	return list, max(0, slices.IndexFunc(list, func(w overview.Worker) bool { return fullName(w) == s.chosen }))
}

const (
	bold, quiet, red, green, yellow, reverse, plain = "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[32m", "\x1b[33m", "\x1b[7m", "\x1b[0m"
)

// View implements tea.Model.
func (s *topScreen) View() tea.View {
	lines, keys := s.overview()
	if s.log != nil {
		lines, keys = s.log.lines(s.page())
	}
	screen := make([]string, max(1, s.height))
	copy(screen, lines)
	screen[len(screen)-1] = quiet + keys
	for i, line := range screen {
		screen[i] = ansi.Truncate(line, s.width, "…") + plain
	}
	v := tea.NewView(strings.Join(screen, "\n"))
	v.AltScreen = true
	return v
}

func (s *topScreen) overview() (lines []string, keys string) {
	v := s.now
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	color := green
	if !v.OK {
		color = red
	}
	add("%s●%s %s%s", color, plain, bold, status.Printable(v.Verdict))
	if !v.Started.IsZero() {
		add("  %s written · %s dropped · %s lost · running for %s", cli.Count(v.Written), cli.Count(v.Dropped), cli.Count(v.Lost), v.Now.Sub(v.Started).Round(time.Second))
	}
	if v.Most > 0 {
		add("  %v from call to file (99 %%: %v)", v.Half, v.Most)
	}
	if v.Missed != "" {
		add("  %s%s", yellow, status.Printable(v.Missed))
	}
	add("")
	if s.height >= 18 { // in a low window the workers come first
		width := max(1, min(s.width-18, overview.Slots))
		add("%slevel  records/s  last %s", quiet, time.Duration(width*v.Slot)*time.Second)
		for i, level := range slices.Backward([]string{quiet + "debug", "info ", yellow + "warn ", red + "error"}) {
			add("%s %10s  %s", level, rate(v.Rates[i]), bars(v.Chart[overview.Slots-width:], i))
		}
		add("")
	}

	room := max(2, s.height-len(lines)-4)
	workers, chosen := s.workers()
	rows := min(len(workers), room-min(len(v.Groups), room/2))
	first := max(0, min(chosen-rows/2, len(workers)-rows))
	const row = "%s%-26.26s %10s %8s %8s %8s  %s"
	add(row, quiet, fmt.Sprintf("workers: %d", len(workers)), "records/s", "errors", "dropped", "lost", "seen")
	for i, w := range workers[first : first+rows] {
		mark := ""
		if first+i == chosen {
			mark = reverse
		}
		add(row, mark, status.Printable(fullName(w)), rate(w.Rate), cli.Count(w.Errors), cli.Count(w.Dropped), cli.Count(w.Lost), since(w.Seen, v.Now))
	}
	add("")
	add("%swhat went wrong: %d, the newest first", quiet, v.AllGroups)
	for _, g := range v.Groups {
		color := red
		if g.Level == record.Warn {
			color = yellow
		}
		add("%s%7s%s  %s %s(first %s, last %s)", color, cli.Count(g.Count), plain, g.What(), quiet, since(g.Since, v.Now), since(g.Last, v.Now))
	}
	if s.typing || s.filter != "" {
		return lines, "/" + s.filter
	}
	return lines, "r e n: sort by records, errors, name   /: find   enter: its log   q: end"
}

func rate(perSecond float64) string {
	if 0 < perSecond && perSecond < 10 {
		return fmt.Sprintf("%.1f", perSecond)
	}
	return cli.Count(uint64(perSecond + 0.5))
}

// bars draws the records of one level as a line.
func bars(chart []overview.Levels, level int) string {
	const steps = "▁▂▃▄▅▆▇█"
	var sums []uint64
	for _, levels := range chart {
		sums = append(sums, levels[level])
	}
	highest := slices.Max(sums)
	var b strings.Builder
	for _, n := range sums {
		if n == 0 {
			b.WriteByte(' ')
			continue
		}
		b.WriteString(string([]rune(steps)[(n*8-1)/highest]))
	}
	return b.String()
}

func since(t, now time.Time) string {
	d := now.Sub(t)
	switch {
	case d < 3*time.Second:
		return "now"
	case d < time.Minute:
		return fmt.Sprintf("%.0f s ago", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%.0f min ago", d.Minutes())
	}
	return fmt.Sprintf("%.0f h ago", d.Hours())
}
