package logdir

import (
	"errors"
	"testing"
)

// expectText checks the content of a file in the log directory.
func (d *disk) expectText(t *testing.T, name, want string) {
	t.Helper()
	if got := string(d.file(logDir + "/" + name).data); got != want {
		t.Errorf("%s has %q, want %q; the directory has %s", name, got, want, d.names())
	}
}

func TestStartLeavesFileWithReusedInode(t *testing.T) {
	for _, written := range []bool{false, true} {
		m := newDisk().mount()
		s := newFixture(t, Options{FS: m})
		s.write("a", 1, "app.log")
		s.must(s.rotateAll())
		if written {
			s.write("a", 2, "app.log")
		}
		s.closeWithoutSync()
		renameAway(m.disk, m.disk.file(logDir), "app.log", "note")
		m.disk.file(logDir + "/note").data = []byte("mine\n")
		s.open()
		m.disk.expectText(t, "note", "mine\n")
		if !written {
			s.expectEvents()
		}
	}
}

// closeWithoutSync leaves the journal as a kill does.
func (s *fixture) closeWithoutSync() {
	s.err = errors.New("killed")
	s.must(s.Close())
}

func TestInterruptedFirstWriteIsCutFromRenamedFile(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	s.now = m.disk.now
	s.write("a", 1, "app.log", "app.log")
	s.closeWithoutSync()
	renameAway(m.disk, m.disk.file(logDir), "app.log", "saved")
	m.disk.file(logDir + "/saved").data = []byte(line("a", 1) + "{")
	s.open()
	m.disk.expectText(t, "saved", "")
}
