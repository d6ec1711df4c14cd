package english

import "testing"

func TestOnlyOneIsSingular(t *testing.T) {
	for n, want := range map[int]string{0: "0 files are", 1: "1 file is", 2: "2 files are", 21: "21 files are"} {
		if got := Count(n, "file is", "files are"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
