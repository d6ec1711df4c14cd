package remotelog

import "testing"

func TestReplayFilter(t *testing.T) {
	// A letter is a frame, | a position, and / an interruption.
	for frames, want := range map[string]string{
		"ab|cd/cde":     "abcde",
		"abc/cxab":      "abcx", // reordered by crash recovery
		"abc/cd":        "abcd", // partly deleted
		"aa/aaa":        "aaa",
		"a|/a":          "aa",
		"abc/a|b/b/bcd": "abcd",
	} {
		f := newReplayFilter()
		got := ""
		for _, c := range []byte(frames) {
			switch {
			case c == '|':
				f.mark()
			case c == '/':
				f.rewind()
			case f.isNew([]byte{c}):
				got += string(c)
			}
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", frames, got, want)
		}
	}
}

func TestReplayFilterRefusesWhatItHasForgotten(t *testing.T) {
	f := newReplayFilter()
	for range maxUnmarked + 1 {
		f.isNew(nil)
	}
	if f.rewind() {
		t.Error("rewound beyond its memory")
	}
}
