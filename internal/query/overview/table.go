package overview

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
)

// WriteGroups writes groups as a table for people. more is how many the list lacks.
func WriteGroups(w io.Writer, list []Group, more int, now time.Time) error {
	if len(list) == 0 {
		_, err := fmt.Fprintln(w, "nothing went wrong")
		return err
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "COUNT\tFIRST\tLAST\tWORKERS\tID\tWHAT")
	for _, g := range list {
		fmt.Fprintf(t, "%d\t%s\t%s\t%s\t%s\t%s\n", g.Count, localTime(g.First, now), localTime(g.Last, now), g.Who(), g.ID, g.What())
	}
	if more > 0 {
		fmt.Fprintf(t, "and %d more\n", more)
	}
	return t.Flush()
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

// localTime shows a time as briefly as it can be understood now.
func localTime(t, now time.Time) string {
	if t, now = t.Local(), now.Local(); t.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format("01-02 15:04")
}
