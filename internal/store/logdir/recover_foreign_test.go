package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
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

func TestStartKeepsLinesAppendedToFormerFile(t *testing.T) {
	const mine = "my own line\nand half of one"
	for _, c := range []struct {
		name, handler, file, kept string
	}{
		{"handler removed", "other.log", "app.log", mine},
		{"file renamed", "{app}.log", "saved.log", mine},
		{"current handler", "app.log", "app.log", ""},
		{"current handler with a placeholder", "{app}.log", "app.log", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newDisk().mount()
			s := newFixture(t, Options{FS: m})
			s.write("a", 1, "app.log")
			if c.file != "app.log" {
				renameAway(m.disk, m.disk.file(logDir), "app.log", c.file)
			}
			s.opts.Retention = map[string]FileOptions{c.handler: {}}
			file := m.disk.file(logDir + "/" + c.file)
			want := line("a", 1)
			for range 2 {
				s.must(s.Close())
				file.data = append(file.data, mine...)
				s.open()
				want += c.kept
				m.disk.expectText(t, c.file, want)
			}
			if c.kept == "" {
				m.disk.expectText(t, "app.log.damaged-2", mine)
			} else if c.file == "app.log" {
				s.expectEvents()
			}
		})
	}
}

func TestInterruptedWriteIsCutFromFormerFile(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	s.now = m.disk.now
	s.write("a", 1, "app.log")
	s.write("a", 2, "app.log")
	s.closeWithoutSync()
	m.disk.file(logDir + "/app.log").data = []byte(line("a", 1) + "{")
	s.opts.Retention = map[string]FileOptions{"other.log": {}}
	s.open()
	m.disk.expectText(t, "app.log", line("a", 1))
}

func TestOnlyRecordsInFormerFileMakeJournalStale(t *testing.T) {
	for text, want := range map[string]RunsOrigin{"mine\n": OriginComplete, line("a", 2): OriginRebuilt} {
		m := newDisk().mount()
		s := newFixture(t, Options{FS: m})
		s.write("a", 1, "app.log")
		s.must(s.Close())
		m.disk.file(logDir + "/app.log").data = []byte(text)
		s.opts.Retention = map[string]FileOptions{"other.log": {}}
		s.open()
		m.disk.expectText(t, "app.log", text)
		if got := s.RunsOrigin(); got != want {
			t.Errorf("overwritten with %q: got origin %d, want %d", text, got, want)
		}
	}
}

func TestFileWithReservedNameIsNamed(t *testing.T) {
	for _, name := range []string{"app.log.260101", "app.log.2026-01-01_1200001"} {
		s := newFixture(t, Options{Sync: SyncNever})
		s.write("a", 1, "app.log")
		s.must(s.Close())
		testutil.WriteFile(t, filepath.Join(s.dirPath, name), "my copy\n")
		s.opts.Retention = map[string]FileOptions{"other.log": {}}
		s.open()
		s.expectEvents() // only a current handler reserves names
		s.must(s.Close())
		s.opts.Retention = map[string]FileOptions{"app.log": {}}
		s.open()
		if len(s.events) == 0 || s.events[0].Kind != JournalDamaged || !strings.Contains(s.events[0].Err.Error(), name) {
			t.Errorf("got %v, want a damaged journal because of %s", s.events, name)
		}
	}
}

func TestRebuildSkipsNestedLog(t *testing.T) {
	for _, c := range []struct {
		dir, handler string
		runs         int
	}{
		{"first/" + stateDir, "app.jsonl", 0},
		{"first/" + stateDir, "first/app.jsonl", 1},
		{"first", "app.jsonl", 1},
	} {
		s := newFixture(t, Options{Sync: SyncNever, Retention: map[string]FileOptions{c.handler: {}}})
		s.must(s.Close())
		s.must(os.RemoveAll(filepath.Join(s.dirPath, stateDir)))
		s.must(os.MkdirAll(filepath.Join(s.dirPath, c.dir), 0o700))
		testutil.WriteFile(t, filepath.Join(s.dirPath, "first", "app.jsonl"), line("a", 1))
		s.open()
		if got := len(s.Runs()); got != c.runs {
			t.Errorf("with %s and the handler %s: got %d runs, want %d", c.dir, c.handler, got, c.runs)
		}
	}
}

func TestRebuildFindsRecordsAfterAnotherLoggersLines(t *testing.T) {
	for name, want := range map[string]uint64{"app.jsonl": 2, "app.jsonl.000001": 2, "app.log": 0, "notes": 0} {
		s := newFixture(t, Options{Sync: SyncNever})
		s.must(s.SaveHandlers([]layout.FileHandler{{Path: "app.jsonl", JSON: true}, {Path: "app.log"}}))
		s.must(s.Close())
		s.must(os.Remove(filepath.Join(s.dirPath, journalName)))
		testutil.WriteFile(t, filepath.Join(s.dirPath, name), `{"msg":"older"}`+"\n"+line("a", 1)+line("a", 2))
		s.open()
		if got := s.Runs()["a"].LastSeq; got != want {
			t.Errorf("%s: got seq %d, want %d", name, got, want)
		}
	}
}
