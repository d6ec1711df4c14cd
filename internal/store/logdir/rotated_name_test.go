//go:build unix

package logdir

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func march(day int) time.Time { return time.Date(2027, time.March, day, 12, 0, 0, 0, time.UTC) }

func (s *fixture) expectNames(want ...string) {
	s.t.Helper()
	if got := s.names(); !slices.Equal(got, want) {
		s.t.Errorf("got the files %q, want %q", got, want)
	}
}

// renameSpy records the targets of renames, and fails them with err.
type renameSpy struct {
	filesystem.Root
	targets []string
	err     error
}

func (r *renameSpy) Rename(from, to string) error {
	r.targets = append(r.targets, to)
	if r.err != nil {
		return r.err
	}
	return r.Root.Rename(from, to)
}

func (r *renameSpy) RenameNoReplace(from, to string) error {
	r.targets = append(r.targets, to)
	if r.err != nil {
		return r.err
	}
	return r.Root.RenameNoReplace(from, to)
}

func TestRetentionOrdersByNumberNotByDate(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	for i, day := range []int{20, 9, 8, 7, 6} {
		s.addAt(march(day), "a.log", FileOptions{RotateSize: 1, KeepFiles: 3, Dated: i != 3}, line("r", uint64(i+1)))
		s.must(s.Close())
		s.open()
	}
	s.expectNames("a.log", "a.log.000003", "a.log.2027-03-07_0000004", "a.log.2027-03-09_0000002")
	s.expectEvents()
}

func TestExternalWriteKeepsTheDate(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	o := FileOptions{RotateSize: 10, Dated: true}
	s.addAt(march(1), "a.log", o, "first\n")
	testutil.AppendFile(t, s.absPath("a.log"), "a note\n")
	s.addAt(march(3), "a.log", o, "second\n")
	s.expectNames("a.log", "a.log.2027-03-01_0000001")
}

func TestExternalWriteIsReportedOncePerGeneration(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	o := FileOptions{RotateEvery: 24 * time.Hour}
	for _, day := range []int{1, 3} {
		s.addAt(march(day), "a.log", o, "first\n")
		for range 3 {
			testutil.AppendFile(t, s.absPath("a.log"), "a note\n")
			s.addAt(march(day), "a.log", o, "next\n")
		}
	}
	s.expectEvents(ExternalWrite, ExternalWrite)
}

// The two templates match alike, and differ only in their zones. That must not exempt the file from retention.
func TestIdleFileIsDatedBeforeItExpires(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	spy := &renameSpy{Root: s.root}
	s.root = spy
	o := FileOptions{MaxAge: 72 * time.Hour, Dated: true}
	for _, path := range []string{"{logger}.log", "{worker}.log"} {
		o.Zone = time.FixedZone("east", 13*3600)
		s.AddTemplate(LogTemplate{Path: path, Options: o, MayOwn: func(string) bool { return true }, OnExpired: func(string) {}})
	}
	s.addAt(march(1), "a.log", o, "first\n")
	s.addAt(march(3), "a.log", o, "second\n")
	s.now = march(9)
	s.must(s.Maintain())
	if want := "a.log.2027-03-02_0000001"; !slices.Contains(spy.targets, want) {
		t.Errorf("got renames to %q, want one to %s", spy.targets, want)
	}
	s.expectNames()
}

// A commit of 2 March fills the file of 1 March and two more. Its renames may be left to a start on 9 March.
func TestStagedFilesAreDated(t *testing.T) {
	for name, c := range map[string]struct {
		renameErr   error
		loseJournal bool
		first       string
	}{
		"by the commit":     {nil, false, "a.log.2027-03-01_0000001"},
		"by recovery":       {syscall.EIO, false, "a.log.2027-03-01_0000001"},
		"without a journal": {syscall.EIO, true, "a.log.2027-03-02_0000001"},
	} {
		t.Run(name, func(t *testing.T) {
			o := FileOptions{RotateSize: int64(len(line("r", 1) + line("r", 2))), Dated: true}
			s := newFixture(t, Options{Sync: SyncNever, Retention: map[string]FileOptions{"{logger}.log": o, "all.log": {}}})
			s.addAt(march(1), "a.log", o, line("r", 1))
			text := line("r", 2) + line("r", 3) + strings.Repeat("x", int(o.RotateSize)) + "\n"
			testutil.Value(s.OpenFile("all.log", FileOptions{})).Append([]byte(text))
			s.root = &renameSpy{Root: s.root, err: c.renameErr}
			s.addAt(march(2), "a.log", o, text)
			_ = s.Close() // it may return renameErr
			for _, file := range s.names() {
				s.must(os.Chtimes(s.absPath(file), s.now, s.now))
			}
			if c.loseJournal {
				s.must(os.Remove(s.absPath(journalName)))
			}
			s.now = march(9)
			s.open()
			s.expectNames("a.log", c.first, "a.log.2027-03-02_0000002", "all.log")
			s.expectRecords(c.first, "r", 1, 2)
			s.expectRecords("a.log.2027-03-02_0000002", "r", 3)
		})
	}
}
