//go:build unix

package logdir

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestBackupWithSixDigitsIsNoGeneration(t *testing.T) {
	o := FileOptions{RotateSize: 1, KeepFiles: 1}
	for name, lineOf := range map[string]func(seq uint64) string{
		"app.jsonl": func(seq uint64) string { return line("a", seq) },
		"app.log":   func(seq uint64) string { return fmt.Sprintln("line", seq) },
	} {
		s := newFixture(t, Options{Sync: SyncNever})
		s.add(name, o, lineOf(1))
		backup := name + ".270108"
		s.putFile(backup, lineOf(1), 0)
		for seq := uint64(2); seq <= 5; seq++ { // until long after retention has deleted the original
			s.must(s.Close())
			s.open()
			s.addAt(s.now.Add(time.Minute), name, o, lineOf(seq))
			files := testutil.Value(layout.List(s.absPath(name)))
			layout.CloseFiles(files)
			if slices.ContainsFunc(files, func(f layout.File) bool { return f.Generation >= seq }) {
				t.Errorf("readers get %+v, want no generation after %d", files, seq-1)
			}
		}
		s.expectNames(name, name+".000004", backup)
		s.expectEvents()
	}
}

// The disk has filled up during a rotation, so the log has no active file.
func TestFullDiskFreesGenerationsAndNoBackup(t *testing.T) {
	o := FileOptions{RotateSize: 1, KeepFiles: 1, Compression: layout.Gzip}
	for _, backup := range []string{"a.log.090127", "a.log.20270109", "a.log.2027-01-09"} {
		for when, fill := range map[string]func(s *fixture){
			"at a start": func(s *fixture) { s.reclaimSpace() },
			"at a commit": func(s *fixture) {
				_ = s.setErr(syscall.ENOSPC)
				s.must(s.Recover())
			},
		} {
			t.Run(backup+"/"+when, func(t *testing.T) {
				s := newFixture(t, Options{Sync: SyncNever, Retention: map[string]FileOptions{"a.log": o}})
				var active *File
				for seq := range uint64(4) {
					active = s.add("a.log", FileOptions{RotateSize: 1}, line("a", seq+1))
				}
				s.must(s.syncAll())
				s.now = s.now.Add(time.Minute)
				s.putFile(backup, line("a", 1), 0) // later than the last write
				s.must(os.Rename(s.absPath("a.log"), s.absPath("a.log.000004")))
				s.history.Base.MarkActiveClosed("a.log")
				active.opts = o
				for range 3 { // the later passes no longer find the backup's original in the catalog
					s.now = s.now.Add(time.Minute)
					fill(s)
				}
				s.expectBytes(backup, line("a", 1))
				ours := slices.DeleteFunc(s.names(), func(name string) bool { return name == backup })
				if len(ours) != 1 || layout.ActiveNameOf(ours[0]) != "a.log" || ours[0] < "a.log.000004" {
					t.Errorf("got %v beside the backup, want only generation 4", ours)
				}
			})
		}
	}
}

func TestBackupIsNoDamageAndHidesNone(t *testing.T) {
	first := line("a", 1) + line("a", 2)
	gzipped := func(text string) string { return string(testutil.Gzip(text)) }
	const backup, archive = "a.log.2027-01-01", firstRotated + ".gz"
	for name, c := range map[string]struct {
		files   map[string]string // of the first generation
		damaged bool
	}{
		"short backup, archive":              {map[string]string{backup: line("a", 1), archive: gzipped(first)}, false},
		"short backup, plain file":           {map[string]string{backup: line("a", 1), firstRotated: first}, false},
		"short backup, archive of logrotate": {map[string]string{backup: line("a", 1), "a.log.1.gz": gzipped(first)}, false},
		"whole backup, truncated file":       {map[string]string{backup: first, firstRotated: line("a", 1)}, false},
		"whole backup, damaged archive":      {map[string]string{backup: first, archive: gzipped(first)[:20]}, false},
		"short backup alone":                 {map[string]string{backup: line("a", 1)}, true},
		"compressed backup, truncated file":  {map[string]string{backup + ".gz": gzipped(line("a", 1)), firstRotated: line("a", 1)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := newRotatedFixture(t)
			s.must(os.Remove(s.absPath(firstRotated)))
			for file, text := range c.files {
				s.putFile(file, text, 0)
			}
			s.must(s.Audit())
			if s.Intact() == c.damaged {
				t.Errorf("got the events %v, want damage: %v", s.events, c.damaged)
			}
		})
	}
}

// logrotate deletes its oldest files, which is no loss. A backup has such a name, but does not show that logrotate has the log.
func TestDeletedArchiveStaysMissingBesideBackups(t *testing.T) {
	for _, wasTakenForMoved := range []bool{false, true} { // as in the journal of 0.21.0
		s := newFixture(t, Options{Sync: SyncNever})
		for seq := range uint64(3) {
			s.add("a.log", FileOptions{RotateSize: 1, Compression: layout.Gzip}, line("a", seq+1))
		}
		s.putFile("a.log.2027-01-01", line("a", 1), 0)
		s.putFile("a.log.2027-01-02", line("a", 2), 0)
		s.must(s.syncAll())
		s.history.Base.ClosedGenerations["a.log"][0].MovedByLogrotate = wasTakenForMoved
		s.must(s.Audit())
		s.expectEvents()
		s.must(os.Remove(s.absPath(firstRotated + ".gz")))
		s.must(os.Remove(s.absPath("a.log.2027-01-01")))
		s.must(s.Audit())
		s.expectEvents(FilesMissing)
	}
}
