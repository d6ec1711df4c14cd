package groups

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
)

// maxListedMessages is how many messages a table lists under a group.
const maxListedMessages = 3

// Rows returns the cells that [WriteTable] writes, headings first. With all, it lists every message, as [WriteOne] does.
func Rows(list []Group, all bool, now time.Time) [][]string {
	messages := maxListedMessages
	if all {
		messages = maxMessages
	}
	rows := [][]string{{"count", "first", "last", "workers", "id", "what"}}
	for _, g := range list {
		rows = append(rows, []string{
			fmt.Sprint(g.Count),
			text.FormatTime(g.First, now),
			text.FormatTime(g.Last, now),
			g.WorkerSummary(),
			g.ID,
			g.Mark.Prefix(now) + g.Description(),
		})
		for _, line := range g.messageLines(messages) {
			rows = append(rows, []string{"", "", "", "", "", "  " + line})
		}
	}
	return rows
}

// WriteTable writes groups as a text table, each with its most common messages. more is the number of groups omitted from
// list.
func WriteTable(w io.Writer, list []Group, more int, now time.Time) error {
	return writeTable(w, list, more, false, now)
}

// WriteOne writes one group with all its messages.
func WriteOne(w io.Writer, g Group, now time.Time) error {
	return writeTable(w, []Group{g}, 0, true, now)
}

func writeTable(w io.Writer, list []Group, more int, all bool, now time.Time) error {
	if len(list) == 0 {
		return nil // only the verdict can confirm that nothing went wrong
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range Rows(list, all, now) {
		fmt.Fprintln(t, strings.Join(row, "\t"))
	}
	if more > 0 {
		fmt.Fprintf(t, "and %d more\n", more)
	}
	return t.Flush()
}

// messageLines lists the new messages and the most common others. It returns nil if they would add nothing to the title.
func (g *Group) messageLines(limit int) (lines []string) {
	all, rest := g.sortedMessages(), g.Count
	onlyTitle := len(all) == 1 && !all[0].IsNewCause && g.UnlistedCount() == 0
	if len(all) == 0 || onlyTitle {
		return nil
	}
	if len(all) == limit+1 && g.UnlistedCount() == 0 { // the last message takes no more room than "other messages"
		limit++
	}
	width := len(fmt.Sprint(g.Count))
	for i, m := range all {
		if m.IsNewCause {
			lines = append(lines, fmt.Sprintf("%*d x NEW %s", width, m.Count, text.Printable(m.String())))
		} else if i < limit {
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
