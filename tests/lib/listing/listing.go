// Package listing reads the fenced listings of a page of the manual, so that a test can run them. A listing is chosen by its
// content, so that a page can be rearranged.
package listing

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A Page is a Markdown file.
type Page struct {
	t        testing.TB
	path     string
	text     string
	listings []Listing
}

// A Listing is one fenced block.
type Listing struct{ Language, Text string }

// A Step is a command, and the output that the page shows for it.
type Step struct{ Command, Output string }

// Read reads a page.
func Read(t testing.TB, path string) Page {
	t.Helper()
	return Parse(t, path, testutil.ReadFile(t, path))
}

// Parse is Read for a text, such as a section of a page. path names it in messages.
func Parse(t testing.TB, path, text string) Page {
	p := Page{t: t, path: path, text: text}
	for _, m := range regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```").FindAllStringSubmatch(text, -1) {
		p.listings = append(p.listings, Listing{m[1], m[2]})
	}
	return p
}

// Between returns the listings from the heading from up to the heading to. Both are whole lines, such as "## Next".
func (p Page) Between(from, to string) Page {
	p.t.Helper()
	_, rest, hasFrom := strings.Cut(p.text, "\n"+from+"\n")
	section, _, hasTo := strings.Cut(rest, "\n"+to+"\n")
	if !hasFrom || !hasTo {
		p.t.Fatalf("%s lacks the heading %q, or %q after it", p.path, from, to)
	}
	return Parse(p.t, p.path, section)
}

// All returns the listings in the order of the page.
func (p Page) All() []Listing { return p.listings }

// In returns the listings in these languages. It fails the test if there is none.
func (p Page) In(languages ...string) []Listing {
	p.t.Helper()
	found := slices.DeleteFunc(slices.Clone(p.listings), func(l Listing) bool { return !slices.Contains(languages, l.Language) })
	if len(found) == 0 {
		p.t.Fatalf("%s has no %s listing", p.path, languages)
	}
	return found
}

// With returns the listing that contains text. It fails the test unless there is exactly one.
func (p Page) With(text string) Listing {
	p.t.Helper()
	var found []Listing
	for _, l := range p.listings {
		if strings.Contains(l.Text, text) {
			found = append(found, l)
		}
	}
	if len(found) != 1 {
		p.t.Fatalf("%s has %d listings with %q, want one", p.path, len(found), text)
	}
	return found[0]
}

// File returns the file name in a comment at the top of the block, such as "# orders.py" or "// worker/main.go", or "" if
// there is none.
func (l Listing) File() string {
	if m := regexp.MustCompile(`^(?:#!.*\n)?(?:#|//) ([\w.-]*[./][\w./-]+)\n`).FindStringSubmatch(l.Text); m != nil {
		return m[1]
	}
	return ""
}

// Steps splits a listing into commands. In a console listing, a command begins with "$ " and continues after a backslash or
// within double quotes; other lines are its output. Elsewhere, a step ends with each line that starts a background process.
func (l Listing) Steps() []Step {
	var steps []Step
	continued := false
	for line := range strings.Lines(l.Text) {
		command, prompt := strings.CutPrefix(line, "$ ")
		switch last := len(steps) - 1; {
		case continued:
			steps[last].Command += line
		case prompt || l.Language != "console" || last < 0:
			steps = append(steps, Step{Command: command})
		default:
			steps[last].Output += line
			continue
		}
		if l.Language == "console" {
			continued = strings.HasSuffix(line, "\\\n") || strings.Count(steps[len(steps)-1].Command, `"`)%2 == 1
		} else {
			continued = !Background(line)
		}
	}
	return steps
}

// Background reports whether a command starts a background process.
func Background(command string) bool {
	return strings.HasSuffix(command, " &\n") || strings.HasSuffix(command, "=$!\n")
}

// Script returns the commands, without prompts and output.
func (l Listing) Script() (text string) {
	for _, s := range l.Steps() {
		text += s.Command
	}
	return text
}

// Output returns the output that the listing shows.
func (l Listing) Output() (text string) {
	for _, s := range l.Steps() {
		text += s.Output
	}
	return text
}

// Matches reports whether output is what a page shows, apart from timestamps. "..." matches any text within a line, and a line
// of only "..." any number of lines.
func Matches(shown, output string) bool {
	timestamp := regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.,]*Z?|\d\d:\d\d:\d\dZ`)
	shown = timestamp.ReplaceAllString(shown, "TIME")
	output = timestamp.ReplaceAllString(output, "TIME")
	return regexp.MustCompile(`^` + pattern(shown) + `\s*$`).MatchString(output + "\n")
}

// pattern returns the regular expression for shown output.
func pattern(shown string) (expr string) {
	for line := range strings.Lines(shown) {
		if line == "...\n" {
			expr += `(?:.*\n)*`
		} else {
			expr += strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, `.*`)
		}
	}
	return expr
}
