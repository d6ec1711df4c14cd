//go:build unix

package logdir

import (
	"os"
	"strings"
	"testing"
	"time"
)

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
