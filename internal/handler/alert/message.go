package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/overview"
)

const (
	maxMessage = 1850 // bytes; Discord takes 2,000 characters
	maxLine    = 400
)

// message says what is new, for people. It returns the groups that have found room in it.
func message(news [][]*overview.Group) (string, []*overview.Group) {
	var b strings.Builder
	for i, alike := range news {
		g := alike[0]
		_, line, _ := strings.Cut(g.Example, " ") // without its time
		if g.Count > 1 {
			line = fmt.Sprintf("%d times in %s on %s: %s", g.Count, inWords(g.Last.Sub(g.First)), g.Who(), line)
		}
		line = text.Clip(text.Printable(g.App)+": "+line, maxLine)
		if g.Where != "" { // two bugs may have the same message
			line += text.Clip(text.Printable(" ("+strings.TrimSpace(g.Type+" in "+g.Where)+")"), maxLine/3)
		}
		if len(alike) > 1 {
			line += fmt.Sprintf(" (and %d more groups of this logger)", len(alike)-1)
		}
		if b.Len()+len(line) > maxMessage {
			return b.String() + fmt.Sprintf(`and %d more; "collector errors" lists them`, len(news)-i), slices.Concat(news[:i]...)
		}
		b.WriteString(line + "\n")
	}
	return strings.TrimSuffix(b.String(), "\n"), slices.Concat(news...)
}

func inWords(d time.Duration) string {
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
