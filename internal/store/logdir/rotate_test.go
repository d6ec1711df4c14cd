package logdir

import (
	"os"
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

// Each step is a short job, so nothing but the journal and the files carries over.
func TestRotationAndRetentionContinueAfterFileFromTheFuture(t *testing.T) {
	const day = 24 * time.Hour
	s := newFixture(t, Options{Sync: SyncNever})
	began := s.now
	for i, step := range []struct {
		day   time.Duration
		files string
	}{
		{365, "a.log"},
		{0, "a.log a.log.000001"},
		{1, "a.log a.log.000001 a.log.000002"},
		{2, "a.log a.log.000003"},
	} {
		s.must(s.Close())
		s.now = began.Add(step.day * day)
		s.open()
		s.add("a.log", FileOptions{RotateEvery: day, MaxAge: 36 * time.Hour}, line("r", uint64(i+1)))
		s.must(os.Chtimes(s.absPath("a.log"), s.now, s.now))
		if got := strings.Join(s.names(), " "); got != step.files {
			t.Errorf("day %d: got the files %q, want %q", step.day, got, step.files)
		}
	}
}

func TestSmallClockStepsAtMidnightRotateOnce(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	midnight := s.now.Truncate(24 * time.Hour).Add(24 * time.Hour)
	for i, seconds := range []time.Duration{-5, 1, -2, 1, -600, 2} {
		s.now = midnight.Add(seconds * time.Second)
		s.add("a.log", FileOptions{RotateEvery: 24 * time.Hour, KeepFiles: 1}, line("r", uint64(i+1)))
	}
	s.expectRecords("a.log.000001", "r", 1)
	s.expectRecords("a.log", "r", 2, 3, 4, 5, 6)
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
