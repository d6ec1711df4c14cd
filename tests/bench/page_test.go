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

func TestMarkdownTableHasAColumnForEachSize(t *testing.T) {
	small, large := formatCount(500), formatCount(1_005_000)
	got := pageTable("year", []Result{
		{What: "MiB", BySize: []SizedFigure{{small, 41.92}, {large, 130}}},
		{What: "CPU s", BySize: []SizedFigure{{small, 0.25}, {large, 2}}},
		compareCosts("CPU s", Pair{"grep", 1, 2, "s"}, noLimit).terminalOnly(),
	})
	const want = `| year | 500 | 1,005,000 |
|---|---:|---:|
| MiB | 41.9 | 130 |
| CPU s | 0.25 | 2 |
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
