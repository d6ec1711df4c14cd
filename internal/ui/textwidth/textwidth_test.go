package textwidth

import (
	"slices"
	"testing"
)

const (
	accented = "e\u0301"
	family   = "👨\u200d👩\u200d👧"
)

func TestOf(t *testing.T) {
	for text, want := range map[string]int{"": 0, "a b~": 4, "größe": 5, "a缺少": 5, accented: 1, family: 2, "🇩🇪": 2, "█░…●": 4} {
		if got := Of(text); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}

func TestTruncate(t *testing.T) {
	for _, c := range []struct {
		text  string
		width int
		want  string
	}{
		{"abcdef", 6, "abcdef"},
		{"abcdef", 5, "ab..."},
		{"abcdef", 3, "..."},
		{"abcdef", 2, ""},
		{"ab", 2, "ab"},
		{"缺少缺少", 8, "缺少缺少"},
		{"缺少缺少", 6, "缺..."},
		{accented + "tudes", 4, accented + "..."},
		{family + "abcd", 5, family + "..."},
	} {
		if got := Truncate(c.text, c.width, "..."); got != c.want {
			t.Errorf("%q in %d columns: got %q, want %q", c.text, c.width, got, c.want)
		}
	}
}

func TestWrap(t *testing.T) {
	for _, c := range []struct {
		text  string
		width int
		want  []string
	}{
		{"", 5, []string{""}},
		{"ab cd", 5, []string{"ab cd"}},
		{"ab cd ef", 5, []string{"ab cd", "ef"}},
		{"  ab cd", 5, []string{"  ab", "  cd"}},
		{"abcdefg", 5, []string{"abcde", "fg"}},
		{"缺少缺", 5, []string{"缺少", "缺"}},
		{"缺少", 1, []string{"缺", "少"}},
		{"a\u2e3bb", 2, []string{"a", "\u2e3b", "b"}}, // a dash of four columns
		{"ab", -1, []string{"a", "b"}},
	} {
		if got := Wrap(c.text, c.width); !slices.Equal(got, c.want) {
			t.Errorf("%q in %d columns: got %q, want %q", c.text, c.width, got, c.want)
		}
	}
}
