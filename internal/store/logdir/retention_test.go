package logdir

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

type listCounter struct {
	filesystem.Root
	lists int
}

func (c *listCounter) List(dir string) ([]string, error) {
	c.lists++
	return c.Root.List(dir)
}

func TestRetentionListingsDoNotGrowWithLogs(t *testing.T) {
	listings := func(logs int) int {
		s := newFixture(t, Options{Sync: SyncNever})
		counter := &listCounter{Root: s.root}
		s.root = counter
		options := FileOptions{KeepFiles: 1}
		s.AddTemplate(LogTemplate{Path: "{logger}.log", Options: options, MayOwn: func(string) bool { return true }})
		for i := range logs {
			name := fmt.Sprintf("m%d.log", i)
			for gen := range uint64(3) {
				s.must(os.WriteFile(s.absPath(layout.RotatedName(name, gen+1)), []byte("old\n"), 0o600))
			}
			_, err := s.OpenFile(name, options)
			s.must(err)
		}
		s.write("a", 1, "m0.log")
		if kept, _ := filepath.Glob(s.absPath("*.log.*")); len(kept) != logs {
			t.Errorf("got %d rotated files after the first commit, want %d", len(kept), logs)
		}
		s.must(s.MaintainAll())
		return counter.lists
	}
	if few, many := listings(2), listings(20); many != few {
		t.Errorf("got %d listings for 20 logs, want %d as for 2", many, few)
	}
}

func TestJournalKeepsTheEndOfTheLastDeletedFile(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	for seq := range uint64(3) {
		f, err := s.OpenFile("app.jsonl", FileOptions{RotateSize: 1, KeepFiles: 1})
		s.must(err)
		f.Append([]byte(line("a", seq+1)))
		s.must(s.Commit(Commit{}))
	}
	size := int64(len(line("a", 1)))
	for range 3 { // each start replaces the journal with a snapshot
		if _, err := os.Stat(s.absPath("app.jsonl.000001")); err == nil {
			t.Fatal("retention has kept the first file")
		}
		state, name, _ := layout.ReadState(s.absPath("app.jsonl"))
		if got := state.LastRetired[name]; got.Gen != 1 || got.Size != size {
			t.Errorf("got %+v, want generation 1 with %d bytes", got, size)
		}
		s.must(s.Close())
		s.open()
	}
	s.expectEvents()
}
