package logdir

import (
	"strings"
	"testing"
	"time"
)

// TestRotateByTime checks that a new file begins every hour, whether or not anything is written then.
func TestRotateByTime(t *testing.T) {
	s := newFixture(t, Options{})
	_, err := s.OpenFile("a.log", FileOptions{RotateEvery: time.Hour})
	s.must(err)
	s.write("r", 1, "a.log") // an hour has just begun
	s.now = s.now.Add(59 * time.Minute)
	s.write("r", 2, "a.log")
	s.now = s.now.Add(time.Minute)
	s.write("r", 3, "a.log")
	s.now = s.now.Add(time.Hour)
	s.must(s.Maintain())
	s.expectRecords("a.log.000001", "r", 1, 2)
	s.expectRecords("a.log.000002", "r", 3)
	s.expectRecords("a.log", "r")
}

// TestRotationIsPostponedWhileRenameIsBlocked checks that every kind of rotation is postponed while another program blocks renaming. One warning is
// reported, writing continues, also across a restart, and the file is rotated once it is free.
func TestRotationIsPostponedWhileRenameIsBlocked(t *testing.T) {
	size := int64(len(line("r", 1)))
	for name, c := range map[string]struct {
		options FileOptions
		records uint64 // in each commit
	}{
		"size":                    {FileOptions{RotateSize: size}, 1},
		"age":                     {FileOptions{RotateEvery: time.Hour}, 1},
		"commit beyond the limit": {FileOptions{RotateSize: size}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			disk := newDisk()
			pinned := func(path string) bool { return disk.renameBlocked[strings.TrimPrefix(diskPath(path), logDir+"/")] }
			s := newFixture(t, Options{FS: disk.mount(), maxJournalGrowth: 1, renameBlocked: pinned})
			var seq uint64
			var written string
			commit := func() {
				t.Helper()
				f, err := s.OpenFile("a.log", c.options)
				s.must(err)
				for range c.records {
					seq++
					written += line("r", seq)
					f.Append([]byte(line("r", seq)))
				}
				s.must(s.Commit(Commit{Runs: []RunWithID{{ID: "r", Run: Run{Subject: "logs.x.r", LastSeq: seq}}}}))
			}
			disk.renameBlocked = map[string]bool{"a.log": true, journalName: true}
			for range 3 {
				commit()
				s.now = s.now.Add(time.Hour)
				s.must(s.Maintain())
			}
			s.expectEvents(RotationPostponed)

			s.must(s.Close())
			delete(disk.renameBlocked, journalName)
			s.open()
			commit()
			s.expectEvents(RotationPostponed)

			clear(disk.renameBlocked)
			grown := written
			commit()
			s.expectEvents()
			if got, err := disk.content(logDir + "/a.log.000001"); err != nil || !strings.HasPrefix(got, grown) {
				t.Errorf("the rotated file: %v\n%swant\n%s", err, got, grown)
			}
		})
	}
}
