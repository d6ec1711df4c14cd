package reader

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each listing allocates for each file in the directory, so allocations count the listings.
func TestCaveatsListADirectoryOnce(t *testing.T) {
	const named, others = 20, 300
	dir := t.TempDir()
	write := func(stem string, n int) (paths []string) {
		for i := range n {
			paths = append(paths, filepath.Join(dir, fmt.Sprintf("%s%d.log", stem, i)))
			testutil.WriteFile(t, paths[i], "2026-03-10 10:00:00 ERROR failed\n")
		}
		return paths
	}
	log := open(t, write("task", named)...)
	before := testing.AllocsPerRun(3, func() { log.Caveats() })
	write("other", others)
	after := testing.AllocsPerRun(3, func() { log.Caveats() })
	if got := (after - before) / others; got >= named {
		t.Errorf("got %.0f allocations for each unrelated file, want fewer than the %d sources", got, named)
	}
}
