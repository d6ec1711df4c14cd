package units

import (
	"slices"
	"testing"
)

func TestParsePatterns(t *testing.T) {
	got, err := ParsePatterns("trades.*, orders,!trades.test")
	if want := []string{"trades.*", "orders", "!trades.test"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
	for _, bad := range []string{"", "a,,b", "!", "a, !"} {
		if got, err := ParsePatterns(bad); err == nil {
			t.Errorf("%q gives %q", bad, got)
		}
	}
}
