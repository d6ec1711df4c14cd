package alert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/guard"
	typed "github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
)

const (
	maxMessageLen = 1850               // bytes; Discord allows 2,000 characters
	maxLineLen    = groups.MaxBriefLen // a long record loses its other fields before its message and error
	maxNamesLen   = 100                // of the app, and of the list of workers
)

// FormatMessage formats the text of an alert. It also returns the groups that fit into it.
func FormatMessage(pendingGroups [][]*groups.Group, commands commandsByGroup) (string, []*groups.Group) {
	var b strings.Builder
	for i, similar := range pendingGroups {
		g := similar[0]
		description := withoutTime(g.Example) // after a panic
		_ = guard.Run(func() { description = describe(g, commands.pending(g)) })
		line := text.Clip(text.Printable(g.App), maxNamesLen) + ": " + description
		if g.Location != "" { // two bugs may have the same message
			line += text.Clip(text.Printable(" ("+strings.TrimSpace(g.ErrorType+" in "+g.Location)+")"), maxLineLen/3)
		}
		if names := commands.describePending(g); names != "" {
			line += " [" + text.Clip(text.Printable(names), maxLineLen) + "]"
		}
		if len(similar) > 1 {
			line += " (and " + english.Count(len(similar)-1, "more group", "more groups") + " of this logger)"
		}
		if b.Len()+len(line) > maxMessageLen {
			more := fmt.Sprintf(typed.RewriteCommands(`and %d more; "logbraid errors" lists them`),
				len(pendingGroups)-i)
			return b.String() + more, slices.Concat(pendingGroups[:i]...)
		}
		b.WriteString(line + "\n")
	}
	return strings.TrimSuffix(b.String(), "\n"), slices.Concat(pendingGroups...)
}

// describe returns a new group's count and newest record. For a group that has already alerted, it returns the new causes,
// or else the record from a new command.
func describe(g *groups.Group, pending []jobCommand) string {
	if g.Reported && g.NewCauses() == nil {
		return withoutTime(cmp.Or(pending[0].Example, g.Example))
	}
	if g.Reported {
		var causes []string
		for _, m := range g.NewCauses() {
			causes = append(causes, fmt.Sprintf("%d x %s", m.Count, text.Printable(m.String())))
		}
		return fmt.Sprintf("new cause in group %s: %s", g.ID, text.Clip(strings.Join(causes, "; "), 2*maxLineLen))
	}
	line := withoutTime(g.Example)
	if g.Count == 1 {
		return line
	}
	others := ""
	if len(g.Messages) > 1 { // the count includes other messages than the one shown
		others = ", with different messages, the last"
	}
	workers := text.Clip(g.WorkerSummary(), maxNamesLen)
	return fmt.Sprintf("%d times in %s on %s%s: %s", g.Count, formatDuration(g.Last.Sub(g.First)), workers, others, line)
}

// withoutTime returns the rest of an example. Versions 0 and 1 of alerts.json may hold one of any length.
func withoutTime(example string) string {
	_, line, _ := strings.Cut(example, " ")
	return text.ClipMiddle(line, maxLineLen)
}

func formatDuration(d time.Duration) string {
	switch {
	case d < 1500*time.Millisecond:
		return "a second"
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f seconds", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	}
	return fmt.Sprintf("%.0f hours", d.Hours())
}
