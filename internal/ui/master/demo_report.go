package master

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/search"
	"github.com/logbraid/logbraid/pkg/collector"
)

// A searchReport is the demo's final report.
type searchReport struct {
	*search.Summary
	Wrong   []groups.Group  `json:"wrong"` // the error groups
	Verdict verdict.Verdict `json:"verdict"`

	file      string // the file that was read back
	partial   string // why Wrong may be incomplete
	routed    bool   // records went to the files of search.Handlers
	collector string // the program to name in suggested commands; see readerCommand
}

func newSearchReport(s *search.Summary, stats collector.Stats, began time.Time) (*searchReport, error) {
	v := stats.SinceStart
	r := &searchReport{Summary: s, Wrong: []groups.Group{}, Verdict: v.With(
		verdict.Finding{Cause: verdict.Lost, Count: s.Accepted - min(s.Accepted, max(s.Committed, s.Written)+v.Missing)},
		verdict.Finding{Cause: verdict.Corrupt, Count: s.Disorder},
		verdict.Finding{Cause: verdict.Unfinished, Count: uint64(stats.Active)},
	)}
	if s.Unread != "" {
		return r, nil
	}
	log, err := layout.Find(s.Dir)
	if err != nil {
		return nil, err
	}
	r.file = filepath.Join(s.Dir, log.Name)
	r.Wrong, r.partial, err = groups.SummarizeSince(context.Background(), s.Dir, began)
	return r, err
}

// write prints the report as text.
func (r *searchReport) write(out io.Writer) error {
	var b strings.Builder
	row := func(title string, lines ...string) {
		fmt.Fprintf(&b, "  %-13s%s\n", title, strings.Join(lines, "\n               "))
	}
	fmt.Fprintf(&b, "%d trials in %.1f s on %d workers", r.Trials, r.Seconds, r.Workers)
	if r.Killed != 0 {
		b.WriteString(", one of them killed on purpose")
	}
	b.WriteString("\n")
	row("best", r.Best.String())
	var wrong []string
	for _, g := range slices.SortedFunc(slices.Values(r.Wrong), func(a, b groups.Group) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(b.Level, a.Level))
	}) {
		wrong = append(wrong, fmt.Sprintf("%2d x %s", g.Count, g.What()))
	}
	if r.partial != "" {
		wrong = append(wrong, r.partial)
	}
	if len(wrong) > 0 {
		row("went wrong", wrong...)
	}
	row("the log", r.counts()...)
	row("verdict", r.Verdict.String())
	if r.routed {
		row("look at it", fmt.Sprintf("%[1]s/app.log   %[1]s/orders.jsonl   %[1]s/trades.jsonl", r.Dir))
	}
	if r.Unread == "" {
		dir := " --dir " + shellWord(r.Dir)
		row("browse it", r.collector+" serve"+dir)
		row("query it", r.collector+" query"+dir+" 'sum(gain)' --logger trades --by trial --sort 'sum(gain)' --limit 10")
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func (r *searchReport) counts() []string {
	accepted := text.Count(r.Accepted) + " records accepted, "
	if r.Unread != "" {
		return []string{accepted + text.Count(r.Committed) + " committed", "not read back: " + r.Unread}
	}
	lines := []string{accepted + text.Count(r.Written) + " in " + r.file}
	if r.Disorder == 0 {
		lines[0] += ", each once and in order"
	}
	switch {
	case r.Written < r.Committed:
		lines = append(lines, text.Count(r.Committed-r.Written)+" more were committed; retention or a handler's filter leaves records out")
	case r.LastWords > 0:
		lines = append(lines, "including "+text.Count(r.LastWords)+" records recovered from the killed worker's buffer")
	}
	return lines
}

// readerCommand returns what the user types to run the program that reads logs, judging by how this one was started.
func readerCommand(self string) string {
	if strings.Contains(self, "go-build") {
		return "go run ./cmd/logbraid"
	}
	return strings.TrimSuffix(program.Hint("logbraid logs"), " logs")
}

func shellWord(s string) string {
	if regexp.MustCompile(`^[\w./:-]+$`).MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
