//go:build unix

package commands

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	filterInText = regexp.MustCompile(`(?:--filter |--where |filter=|FilterExpr(?::| =) |Where: \[\]string\{)` +
		`(?:'([^'\n]+)'|"([^"\n]+)"|([\w.=*/-]+))|(?:share|count_if)\(([^()\n]+)\)`)
	codeSpan       = regexp.MustCompile("`([^`\n]+)`")
	misreadingNote = regexp.MustCompile(`searched for as text|a space ends a value|ordered as text|log a plain number`)
)

// documentedFilters returns the filters of the manual, its examples and the compatibility tests.
func documentedFilters(t *testing.T) (all []string) {
	add := func(pattern *regexp.Regexp, text string) {
		for _, groups := range pattern.FindAllStringSubmatch(text, -1) {
			all = append(all, strings.Join(groups[1:], ""))
		}
	}
	for _, root := range []string{"README.md", "python/README.md", "docs", "tests/compat"} {
		testutil.Must(t, fs.WalkDir(os.DirFS("../../.."), root, func(name string, _ fs.DirEntry, err error) error {
			if slices.Contains([]string{".md", ".go", ".py"}, path.Ext(name)) {
				add(filterInText, repositoryFile(t, name))
			}
			return err
		}))
	}
	_, syntax := cutSection(t, repositoryFile(t, "docs/reference/query.md"), "Filter expressions")
	add(codeSpan, syntax)
	return append(all, listing.Read(t, "../../../docs/guides/status-page.md").In("text")[0].Text)
}

func TestDocumentedFiltersAreNotReportedAsMisread(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	testutil.WriteFile(t, dir+"/shop.log", repositoryFile(t, "docs/examples/questions/shop.log"))
	_, records, _ := runProgram(t, dir, nil, "logs", "--json", "logs", "shop.log")
	notesOn := func(e *filter.Expr) string {
		m := filter.NewMatcher(filter.Filter{Expr: e})
		for line := range strings.Lines(records) {
			m.Match([]byte(strings.TrimSpace(line)))
		}
		return strings.Join(filter.Warnings(m), "\n")
	}
	if notes := notesOn(testutil.Value(filter.ParseExpr("msg=health check", time.Now()))); !misreadingNote.MatchString(notes) {
		t.Fatalf("a misread filter got the notes %q", notes)
	}
	checked := 0
	for _, text := range documentedFilters(t) {
		e, err := filter.ParseExpr(text, time.Now())
		if err != nil { // prose, or an example of a syntax error
			continue
		}
		checked++
		if notes := notesOn(e); misreadingNote.MatchString(notes) {
			t.Errorf("%s: %s", text, notes)
		}
	}
	if checked < 60 {
		t.Errorf("found only %d filters", checked)
	}
}
