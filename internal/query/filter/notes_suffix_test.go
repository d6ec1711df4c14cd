package filter

import (
	"strings"
	"testing"
)

// A seat, a version or a hash can look like a quantity, so the note must not derive a filter from its suffix.
func TestSuffixNoteDoesNotDependOnTheSuffix(t *testing.T) {
	const note = `not understood: "x" is ordered as text, in which 9 comes after 10; if it is a quantity, log a plain number, such as 80 for 80%`
	for _, c := range []struct{ filter, value, want string }{
		{"x>=14A", "15C", note},
		{"x>1.2a", "1.3b", note},
		{"x>50aa", "71fe", note},
		{"x>80%", "9%", note},
		{"x=14A", "14A", ""},
		{"x>14A", "aisle", ""},
		{"x>'14'", "15C", ""},
	} {
		m := NewMatcher(parseSpec(t, Spec{Filters: []string{c.filter}}))
		if !m.Match(line("booked", `"x":"`+c.value+`"`)) {
			t.Errorf("%s does not match %s", c.filter, c.value)
		}
		if got := strings.Join(Warnings(m), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.filter, got, c.want)
		}
	}
}
