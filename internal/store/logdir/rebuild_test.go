package logdir

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestUnreadableFileIsReportedOnlyIfItMayBeOurs(t *testing.T) {
	for _, c := range []struct {
		name               string
		hasRecords, warned bool
	}{
		{name: "data.tar.xz"},
		{name: "app.jsonl.1.xz", warned: true},
		{name: "former.jsonl.1.xz", hasRecords: true, warned: true},
	} {
		s := newFixture(t, Options{Retention: map[string]FileOptions{"app.jsonl": {}}})
		if c.hasRecords {
			s.write("a", 1, "app.jsonl")
		}
		s.must(s.Close())
		s.must(os.RemoveAll(s.absPath(stateDir)))
		s.must(os.WriteFile(s.absPath(c.name), []byte("\xfd7zXZ\x00"), 0o600))
		s.open()
		warned := slices.ContainsFunc(s.events, func(e Event) bool { return filepath.Base(e.Path) == c.name })
		if warned != c.warned {
			t.Errorf("%s: warned is %v, want %v: %v", c.name, warned, c.warned, s.events)
		}
	}
}
