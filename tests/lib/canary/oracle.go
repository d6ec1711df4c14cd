package canary

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// CheckAgainstSlog runs the test binary as the program. It fails for each secret that is found although slog's JSON handler
// hides it with the same rule, unless the manual lists the cause. Without a rule, it also fails for each secret that slog
// shows and the log lacks: such a cell would test nothing.
func CheckAgainstSlog(t *testing.T, setup Setup, rules map[string]Rule) {
	t.Helper()
	rule, ok := rules[setup.Rule]
	if !ok {
		t.Fatalf("there is no rule %q", setup.Rule)
	}
	found := Observe(t, testutil.Value(os.Executable()), setup)
	limits := limitsInManual(t)
	var leaked, missing []string
	hiddenBySlog, excused := 0, map[string]int{}
	for _, c := range setup.Cells() {
		places := found.Of(c)
		if c.slogShows(rule, c.attr()) {
			mustArrive := rule == nil && c.way != childArgument // arguments are logged only on request
			if mustArrive && !slices.Contains(places, "app.jsonl") {
				missing = append(missing, c.String())
			}
			continue
		}
		hiddenBySlog++
		if len(places) == 0 {
			continue
		}
		switch limit := c.documentedLimit(rule); {
		case limit == "":
			leaked = append(leaked, fmt.Sprint(c, " in ", places))
		case strings.Contains(limits, limit):
			excused[limit]++
		default:
			t.Fatalf("%v is shown, and the list of limits in redaction.md lacks the words %q", c, limit)
		}
	}
	t.Logf("slog hides %d of %d cells; documented leaks: %v", hiddenBySlog, len(setup.Cells()), excused)
	t.Logf("canaries in each place: %v", found.countByPlace())
	Report(t, "are shown, and slog hides them", leaked)
	Report(t, "do not reach the log", missing)
}

// Report fails the test if there are cells, and prints the first few.
func Report(t *testing.T, what string, cells []string) {
	t.Helper()
	if len(cells) > 0 {
		t.Errorf("%d cells %s:\n%s", len(cells), what, strings.Join(cells[:min(len(cells), 20)], "\n"))
	}
}

// slogShows reports whether slog's JSON handler prints the cell's canary when it logs a.
func (c Cell) slogShows(rule Rule, a slog.Attr) bool {
	var out strings.Builder
	logger := slog.New(slog.NewJSONHandler(&out, &slog.HandlerOptions{ReplaceAttr: rule}))
	if c.isText() {
		logger.Info(a.Value.String())
	} else {
		logger.Info("m", a)
	}
	return strings.Contains(out.String(), c.canary)
}

// limitsInManual returns the manual's list of what no rule can hide. The test's package must be directly below tests.
func limitsInManual(t *testing.T) string {
	const page, heading = "../../docs/reference/redaction.md", "What no rule can hide"
	_, section, found := strings.Cut(testutil.ReadFile(t, page), "# "+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}
	section, _, _ = strings.Cut(section, "\n#")
	return section
}

// documentedLimit returns why the rule cannot hide the cell, in the words of the manual's list, or "". Where the rule gets
// a changed value, the limit applies only if slog would show that value too.
func (c Cell) documentedLimit(rule Rule) string {
	showsText := func(text string) bool { return c.slogShows(rule, slog.String(slog.MessageKey, text)) }
	masksURLs := c.isText() && c.way != "slog" && c.way != "Logger"
	switch {
	case c.way == childPrint:
		return "its child prints"
	case c.way == earlyWith && (c.carrier == "logger name" || c.slogShows(rule, withoutGoType(c.attr()))):
		return "ran before `Main`"
	case c.way == "Lines" && slices.ContainsFunc(strings.Split(c.text(), "\n"), showsText):
		return "spans lines"
	case masksURLs && showsText(strings.Replace(c.text(), ":pw@", ":xxxxx@", 1)):
		return "includes a URL's password"
	}
	return ""
}

// withoutGoType returns a as it reads after encoding.
func withoutGoType(a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, strings.Replace(err.Error(), ":pw@", ":xxxxx@", 1))
	}
	var decoded any
	if err := json.Unmarshal(testutil.Value(json.Marshal(a.Value.Any())), &decoded); err != nil {
		panic(err)
	}
	return slog.Any(a.Key, decoded)
}
