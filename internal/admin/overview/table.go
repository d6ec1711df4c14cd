package overview

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
)

// listedMessages is how many messages stand below a group in a table.
const listedMessages = 3

// GroupRows returns the cells that [WriteGroups] writes, headings first; with all, those of [WriteGroup].
func GroupRows(list []Group, all bool, now time.Time) [][]string {
	messages := listedMessages
	if all {
		messages = maxMessages
	}
	rows := [][]string{{"count", "first", "last", "workers", "id", "what"}}
	for _, g := range list {
		rows = append(rows, []string{fmt.Sprint(g.Count), Clock(g.First, now), Clock(g.Last, now), g.Who(), g.ID, g.What()})
		for _, line := range g.messageLines(messages) {
			rows = append(rows, []string{"", "", "", "", "", "  " + line})
		}
	}
	return rows
}

// WriteGroups writes groups as a table for people, each with its commonest messages. more is how many the list lacks.
func WriteGroups(w io.Writer, list []Group, more int, now time.Time) error {
	return writeGroups(w, list, more, false, now)
}

// WriteGroup writes one group with all its messages.
func WriteGroup(w io.Writer, g Group, now time.Time) error {
	return writeGroups(w, []Group{g}, 0, true, now)
}

func writeGroups(w io.Writer, list []Group, more int, all bool, now time.Time) error {
	if len(list) == 0 {
		return nil // whether nothing went wrong depends on the verdict
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range GroupRows(list, all, now) {
		fmt.Fprintln(t, strings.Join(row, "\t"))
	}
	if more > 0 {
		fmt.Fprintf(t, "and %d more\n", more)
	}
	return t.Flush()
}

// messageLines lists the new messages and the commonest others, unless the title says it all.
func (g *Group) messageLines(most int) (lines []string) {
	all, rest := g.byCount(), g.Count
	if len(all) == 0 || len(all) == 1 && !all[0].New && g.Unlisted() == 0 {
		return nil
	}
	if len(all) == most+1 && g.Unlisted() == 0 { // as short as saying that there is more
		most++
	}
	width := len(fmt.Sprint(g.Count))
	for i, m := range all {
		if m.New {
			lines = append(lines, fmt.Sprintf("%*d x NEW %s", width, m.Count, text.Printable(m.String())))
		} else if i < most {
			lines = append(lines, fmt.Sprintf("%*d x %s", width, m.Count, text.Printable(m.String())))
		} else {
			break
		}
		rest -= m.Count
	}
	if rest > 0 {
		lines = append(lines, fmt.Sprintf("%*d x other messages", width, rest))
	}
	return lines
}

// Progress says how a job goes, in one line, and the newest error in another.
func (v View) Progress() []string {
	lines := []string{fmt.Sprintf("workers: %d   records/s: %.0f   errors so far: %d", v.Active, v.Rate, v.Errors)}
	if v.Missed != "" {
		lines[0] += " or more"
	}
	if !v.OK {
		lines[0] += "   " + text.Printable(v.Verdict)
	}
	if v.Newest != "" {
		lines = append(lines, "newest: "+v.Newest)
	}
	return lines
}

// Clock shows a time as briefly as it can be understood now. It is in now's zone.
func Clock(t, now time.Time) string {
	t = t.In(now.Location())
	switch {
	case t.Year() != now.Year():
		return t.Format("2006-01-02 15:04Z07:00")
	case t.YearDay() != now.YearDay():
		return t.Format("01-02 15:04Z07:00")
	}
	return t.Format("15:04:05Z07:00")
}
