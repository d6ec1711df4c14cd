package main

import "testing"

func TestMarkdownTableShowsEachResultOnce(t *testing.T) {
	got := pageTable("search", []Result{
		compareCosts("a word", Pair{"grep", 1, 2, "s"}, noLimit),
		compareCosts("a word", Pair{"ripgrep", 1, 1.1, "s"}, noLimit),
		compareCosts("a word", Pair{"tail", 3, 1, "s"}, noLimit).terminalOnly(),
		compareCosts("a word", Pair{theRelease, 1, 1, "s"}, noLimit),
	})
	const want = `| search | logbraid | peer | better |
|---|---:|---|---|
| a word | 1 s | grep: 2 s | logbraid, 2.0 times |
|  | | ripgrep: 1.1 s | within noise |
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
