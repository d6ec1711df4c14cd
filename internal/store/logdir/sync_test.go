package logdir

import (
	"errors"
	"syscall"
	"testing"
)

// OpenFile syncs the other files when it needs their descriptors.
func TestFailedSyncInOpenFileIsRecovered(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m, maxOpen: 1})
	s.write("a", 1, "a.log")
	m.setPlan(func(_ int, call, _ string) outcome {
		if call == "sync" {
			return outcome{err: syscall.EIO}
		}
		return outcome{}
	})
	if _, err := s.OpenFile("b.log", FileOptions{}); !errors.Is(err, syscall.EIO) {
		t.Fatalf("OpenFile returned %v, want the error of the sync", err)
	}
	m.setPlan(nil)
	s.must(s.Recover())
	if got, want := string(m.disk.file(logDir+"/a.log").stable), line("a", 1); got != want {
		t.Errorf("after Recover the disk has %q, want %q", got, want)
	}
}
