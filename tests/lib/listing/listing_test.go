package listing

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

func TestSteps(t *testing.T) {
	for l, want := range map[Listing][]Step{
		{"console", "$ a \\\n  b\none\ntwo\n$ c\n"}: {{"a \\\n  b\n", "one\ntwo\n"}, {"c\n", ""}},
		{"console", "$ a \"\nb\"\none\n"}:           {{"a \"\nb\"\n", "one\n"}},
		{"sh", "a\nb &\nc & c=$!\nd\ne\n"}:          {{"a\nb &\n", ""}, {"c & c=$!\n", ""}, {"d\ne\n", ""}},
	} {
		if got := l.Steps(); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", l, got, want)
		}
	}
}

func TestMatches(t *testing.T) {
	const shown = "2026-11-22T02:14:36.490773Z a ... c\n...\ncomplete\n"
	for output, want := range map[string]bool{
		"2027-01-01T00:00:00.1Z a b c\ncomplete":           true,
		"2027-01-01T00:00:00.1Z a b c\n1\n2\ncomplete\n":   true,
		"2027-01-01T00:00:00.1Z a b c\nincomplete\n":       false,
		"2027-01-01T00:00:00.1Z a b\n c\ncomplete\n":       false,
		"2027-01-01T00:00:00.1Z a b c\ncomplete\nand so\n": false,
		"": false,
	} {
		if Matches(shown, output) != want {
			t.Errorf("%q: want %v", output, want)
		}
	}
}
