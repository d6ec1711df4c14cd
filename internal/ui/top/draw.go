package top

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v3"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/ui/textwidth"
	"github.com/logbraid/logbraid/pkg/record"
)

// draw shows the overview or the log, at the terminal's current size.
func (s *topScreen) draw(terminal tcell.Screen) {
	s.width, s.height = terminal.Size()
	lines, keys := s.renderOverview()
	if s.log != nil {
		lines, keys = s.log.render(s.pageHeight())
	}
	screen := make([]string, max(1, s.height))
	copy(screen, lines)
	screen[len(screen)-1] = dim + keys
	paint(terminal, screen)
}

func (s *topScreen) renderOverview() (lines []string, keys string) {
	v := s.view
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	color := green
	if !v.OK {
		color = red
	}
	wrap := func(prefix, style, sentence string) { // a reason must not be cut off at the window's edge
		for _, line := range textwidth.Wrap(text.Printable(sentence), max(40, s.width-2)) {
			add("%s %s%s", prefix, style, line)
			prefix = " "
		}
	}
	wrap(color+"●"+reset, bold, v.Headline)
	if !v.Started.IsZero() {
		add("  %s written · %s dropped · %s lost · running for %s",
			text.FormatCount(v.Written), text.FormatCount(v.Dropped), text.FormatCount(v.Lost),
			v.Now.Sub(v.Started).Round(time.Second))
	}
	if v.P99 > 0 {
		add("  %v from call to file (99 %%: %v)", v.P50, v.P99)
	}
	if v.Notice != "" {
		wrap(" ", yellow, v.Notice)
	}
	add("")
	if len(s.dirs) == 0 {
		add("%s records/s", formatRate(v.Rate))
		add("")
	} else if s.height >= 18 { // in a short window the workers take priority
		width := max(1, min(s.width-18, overview.ChartBars))
		add("%slevel  records/s  last %s", dim, time.Duration(width*v.BarSeconds)*time.Second)
		for i, level := range slices.Backward([]string{dim + "debug", "info ", yellow + "warn ", red + "error"}) {
			add("%s %10s  %s", level, formatRate(v.Rates[i]), sparkline(v.Chart[overview.ChartBars-width:], i))
		}
		add("")
	}

	if rows := (s.height - len(lines) - 6) / 3; rows > 0 {
		lines = append(lines, s.tasks.render(rows)...)
	}
	room := max(2, s.height-len(lines)-4)
	workers, selected := s.workers()
	rows := min(len(workers), room-min(len(v.Groups), room/2))
	first := max(0, min(selected-rows/2, len(workers)-rows))
	const row = "%s%-24.24s %10s %7s %8s %6s  %s"
	add(row, dim, fmt.Sprintf("workers: %d", len(workers)), "records/s", "errors", "dropped", "lost", "seen")
	for i, w := range workers[first : first+rows] {
		prefix := ""
		if first+i == selected {
			prefix = reverse
		}
		perSecond, errors := formatRate(w.Rate), text.FormatCount(w.Errors)
		if len(s.dirs) == 0 { // not known without the files
			perSecond, errors = "-", "-"
		}
		add(row, prefix, text.Printable(fullName(w)), perSecond, errors,
			text.FormatCount(w.Dropped), text.FormatCount(w.Lost), formatAgo(w.LastSeen, v.Now)+" "+red+w.Failure)
	}
	add("")
	if len(s.dirs) > 0 && !v.Now.IsZero() {
		add(program.RewriteCommands(`%swhat went wrong: %d in the last %.0f minutes; "logbraid errors" reads all`),
			dim, v.TotalGroups, v.Now.Sub(v.Since).Minutes())
	}
	for _, g := range v.Groups {
		color := red
		if g.Level == record.Warn {
			color = yellow
		}
		add("%s%7s%s  %s %s(first %s, last %s)",
			color, text.FormatCount(g.Count), reset, g.Description(), dim, formatAgo(g.Onset, v.Now),
			formatAgo(g.Last, v.Now))
	}
	if s.editingFilter || s.filter != "" {
		return lines, "/" + s.filter
	}
	return lines, "f r e n: sort by failure, rate, errors, name   /: find   enter: log   q: quit"
}

func formatRate(perSecond float64) string {
	if 0 < perSecond && perSecond < 10 {
		return fmt.Sprintf("%.1f", perSecond)
	}
	return text.FormatCount(uint64(perSecond + 0.5))
}

// sparkline draws the record counts of one level as a sparkline.
func sparkline(chart []histogram.LevelCounts, level int) string {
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

func formatAgo(t, now time.Time) string {
	d := now.Sub(t)
	switch {
	case t.IsZero():
		return "-"
	case d < 3*time.Second:
		return "now"
	case d < time.Minute:
		return fmt.Sprintf("%.0f s ago", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%.0f min ago", d.Minutes())
	}
	return fmt.Sprintf("%.0f h ago", d.Hours())
}
