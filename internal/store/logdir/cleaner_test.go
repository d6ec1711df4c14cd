//go:build unix

package logdir

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// cleanedRoot removes a file named *.tmp before one kind of call on it, as "find -name '*.tmp' -delete" may.
type cleanedRoot struct {
	filesystem.Root
	before string
}

func (r cleanedRoot) clean(call, name string) {
	if call == r.before && strings.HasSuffix(name, ".tmp") {
		_ = r.Remove(name) // it may not exist yet
	}
}

func (r cleanedRoot) Open(name string, flag int) (filesystem.Handle, error) {
	r.clean("Open", name)
	return r.Root.Open(name, flag)
}

func (r cleanedRoot) SetAccess(name string, mode os.FileMode, owner filesystem.Owner) error {
	r.clean("SetAccess", name)
	return r.Root.SetAccess(name, mode, owner)
}

func (r cleanedRoot) SetModTime(name string, t time.Time) error {
	r.clean("SetModTime", name)
	return r.Root.SetModTime(name, t)
}

func (r cleanedRoot) Rename(oldname, newname string) error {
	r.clean("Rename", oldname)
	return r.Root.Rename(oldname, newname)
}

func (r cleanedRoot) RenameNoReplace(oldname, newname string) error {
	r.clean("RenameNoReplace", oldname)
	return r.Root.RenameNoReplace(oldname, newname)
}

func TestCompressionIsRetriedAfterItsTemporaryIsRemoved(t *testing.T) {
	for _, call := range []string{"Open", "SetAccess", "SetModTime", "RenameNoReplace"} {
		t.Run(call, func(t *testing.T) {
			s, text := newRotatedFixture(t)
			o := FileOptions{Compression: layout.Gzip}
			s.root = cleanedRoot{s.root, call}
			s.must(s.applyRetention(map[string]FileOptions{"a.log": o}, s.partialPass()))
			s.expectNames("a.log", firstRotated)
			s.expectBytes(firstRotated, text)

			s.restartWith(o)
			s.expectNames("a.log", firstRotated+".gz")
			s.expectEvents()
		})
	}
}

func TestJournalIsRenewedBesideACleaner(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	s.root = cleanedRoot{s.root, "Rename"}
	s.must(s.renewJournal())
}
