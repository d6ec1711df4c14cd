package logdir

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

type deniedRoot struct{ filesystem.Root }

func (deniedRoot) Lstat(string) (filesystem.Info, error) { return filesystem.Info{}, fs.ErrPermission }

func TestDeniedDirectoryIsNotLost(t *testing.T) {
	s := newFixture(t, Options{})
	s.write("a", 1, "app.jsonl")
	root := s.root
	s.root = deniedRoot{root}
	for _, err := range []error{s.Maintain(), s.Recover()} {
		if !errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrDirectoryLost) {
			t.Fatalf("got %v, want only a permission error", err)
		}
	}
	s.root = root
	s.must(s.Recover())
	s.write("a", 2, "app.jsonl")
	s.expectRecords("app.jsonl", "a", 1, 2)
	s.expectEvents()
}
