package parse

import (
	"cmp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The lines are real output of libraries and programs, most of it captured before the rules were written. Each is preceded
// by its true level; \u241b is the escape character.
func TestLevelsOfRealPrograms(t *testing.T) {
	text := testutil.ReadFile(t, "testdata/levels.txt")
	format := ""
	formats, all, right := 0, 0, 0
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if name, ok := strings.CutPrefix(line, "= "); ok {
			format = name
			formats++
			continue
		}
		want, line, _ := strings.Cut(line, "\t")
		got := cmp.Or(levelOf(strings.ReplaceAll(line, "\u241b", "\x1b")), "info")
		if all++; got == want {
			right++
		} else {
			t.Logf("%s: %s, want %s: %s", format, got, want, line)
		}
	}
	if formats < 60 || right*100 < all*97 {
		t.Errorf("%d of %d levels are right, in %d formats", right, all, formats)
	}
}

func TestOrdinaryWordsAreNotLevels(t *testing.T) {
	text := testutil.ReadFile(t, "testdata/harmless.txt")
	for line := range strings.Lines(text) {
		switch got := levelOf(strings.TrimSuffix(line, "\n")); got {
		case "warn", "error", "fatal", "panic":
			t.Errorf("%s: %s", got, line)
		}
	}
}

func TestLevelBehindPairs(t *testing.T) {
	for text, want := range map[string]string{
		"user=ann ERROR no input":       "error",
		"pid=7 tid=abcd WARN: job died": "warn",
		"pid=7 tid=abc1 WARN: job died": "warn",
		"user=ann error count is 0":     "info",
		"user=ann saw an ERROR page":    "info",
	} {
		if got := cmp.Or(levelOf("2026-05-16 17:37:24,235 "+text), "info"); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func levelOf(line string) string {
	if strings.HasPrefix(line, "{") {
		_, rest, _ := strings.Cut(parseToString(line), `"level":"`)
		level, _, _ := strings.Cut(rest, `"`)
		return level
	}
	return readHead(withoutColours([]byte(line))).level.String()
}
