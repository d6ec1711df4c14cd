package logdir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// fixture is a Dir under test, with the events that it reported. It uses the real file system unless Options.FS is set.
type fixture struct {
	*Dir
	t       *testing.T
	dirPath string
	opts    Options
	now     time.Time
	events  []Event
}

func newFixture(t *testing.T, o Options) *fixture {
	s := &fixture{t: t, dirPath: t.TempDir(), opts: o, now: time.Unix(1_800_000_000, 0)}
	s.opts.Clock = func() time.Time { return s.now }
	s.opts.OnEvent = func(e Event) { s.events = append(s.events, e) }
	s.opts.synchronous = true
	if o.FS != nil {
		s.dirPath = logDir
	}
	t.Cleanup(func() { _ = s.Close() })
	s.open()
	return s
}

func (s *fixture) open() {
	s.t.Helper()
	d, err := Open(context.Background(), s.dirPath, s.opts)
	s.must(err)
	s.Dir = d
}

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err, s.events)
	}
}

// write commits a record of a run to some files.
func (s *fixture) write(run string, seq uint64, names ...string) {
	s.t.Helper()
	for _, name := range names {
		f, err := s.OpenFile(name, FileOptions{})
		s.must(err)
		f.Append([]byte(line(run, seq)))
	}
	s.must(s.Commit(Commit{Runs: []RunWithID{{ID: run, Run: Run{Subject: "logs.x." + run, LastSeq: seq}}}}))
}

// expectRecords checks that a file contains exactly the given records of a run.
func (s *fixture) expectRecords(name, run string, seqs ...uint64) {
	s.t.Helper()
	var want strings.Builder
	for _, seq := range seqs {
		want.WriteString(line(run, seq))
	}
	got, err := os.ReadFile(filepath.Join(s.dirPath, name))
	if err != nil || string(got) != want.String() {
		s.t.Errorf("%s: %v\n%swant\n%s", name, err, got, want.String())
	}
}

// expectEvents checks the events reported since the last call.
func (s *fixture) expectEvents(want ...EventKind) {
	s.t.Helper()
	var kinds []EventKind
	for _, e := range s.events {
		kinds = append(kinds, e.Kind)
	}
	if !slices.Equal(kinds, want) {
		s.t.Errorf("reported %v, want %v", s.events, want)
	}
	s.events = nil
}

// TestExternalFileChangesAreDetected checks that an external change to a file is detected before the next record is written,
// and that the record is not lost.
func TestExternalFileChangesAreDetected(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(path string) error
		want EventKind
		old  string // where the first record ends up
	}{
		{"renamed", func(p string) error { return os.Rename(p, p+".1") }, Renamed, "app.log.1"},
		{"deleted", filesystem.Remove, Deleted, ""},
		{"emptied", func(p string) error { return os.Truncate(p, 0) }, Truncated, ""},
		{"replaced", func(p string) error { return errors.Join(os.Rename(p, p+".1"), os.WriteFile(p, nil, 0o640)) }, Renamed, "app.log.1"},
	} {
		for _, down := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, "/down=", down), func(t *testing.T) {
				if c.name == "replaced" && !down {
					needs.Unix(t, "expect a file to be told from another of its name")
				}
				s := newFixture(t, Options{})
				s.write("a", 1, "app.log")
				if down {
					s.must(s.Close())
				}
				s.must(c.do(filepath.Join(s.dirPath, "app.log")))
				if down {
					s.open()
				}
				s.write("a", 2, "app.log")
				s.expectRecords("app.log", "a", 2)
				if c.old != "" {
					s.expectRecords(c.old, "a", 1)
				}
				if want := c.want; down && want == Truncated {
					s.expectEvents(Damaged, FilesMissing)
				} else if c.old == "" {
					s.expectEvents(want, FilesMissing)
				} else {
					s.expectEvents(want)
				}
			})
		}
	}
}

// TestFailedCommitIsRolledBack writes a commit's bytes and fails the sync that follows. The caller commits the records
// again, perhaps in another order, so none of the bytes may remain.
func TestFailedCommitIsRolledBack(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m, Sync: SyncAlways})
	for seq := range uint64(2) {
		m.plan = func(_ int, what, _ string) outcome {
			if what == "sync" {
				return outcome{err: syscall.EIO}
			}
			return outcome{}
		}
		f, err := s.OpenFile("app.jsonl", FileOptions{})
		s.must(err)
		f.Append([]byte(line("a", seq+1)))
		if err := s.Commit(Commit{Runs: []RunWithID{{ID: "a", Run: Run{Subject: "logs.x.a", LastSeq: seq + 1}}}}); err == nil {
			t.Fatal("a commit succeeds without its sync")
		}
		m.plan = nil
		s.must(s.Recover())
		if last, size := s.Runs()["a"].LastSeq, len(m.disk.file(logDir+"/app.jsonl").data); last != seq || size != int(seq)*len(line("a", 1)) {
			t.Errorf("behind commit %d: %d records, %d bytes", seq+1, last, size)
		}
		s.write("a", seq+1, "app.jsonl")
	}
}

// TestTornLineIsQuarantined checks that a partial line that another process left at the end of a file is quarantined.
func TestTornLineIsQuarantined(t *testing.T) {
	s := newFixture(t, Options{})
	s.must(os.WriteFile(filepath.Join(s.dirPath, "app.log"), []byte(line("a", 1)+"torn"), 0o640))
	s.write("a", 2, "app.log")
	s.expectRecords("app.log", "a", 1, 2)
	s.expectEvents(Quarantined)
	if text, err := os.ReadFile(filepath.Join(s.dirPath, "app.log.damaged-1")); string(text) != "torn" {
		t.Error(string(text), err)
	}
}

// TestDeletedFileIsRecreatedOnlyOnWrite checks that a log file deleted by a cron job is not recreated until there is something to write.
func TestDeletedFileIsRecreatedOnlyOnWrite(t *testing.T) {
	needs.Unix(t, "remove a directory with an open file")
	s := newFixture(t, Options{})
	s.write("a", 1, "w1/app.log", "app.log")
	s.must(os.RemoveAll(filepath.Join(s.dirPath, "w1")))
	for range 3 {
		s.must(s.Maintain())
	}
	if _, err := os.Stat(filepath.Join(s.dirPath, "w1")); !os.IsNotExist(err) {
		t.Error("it is back: ", err)
	}
	s.expectEvents(Deleted, FilesMissing)
	s.write("a", 2, "w1/app.log")
	s.expectRecords("w1/app.log", "a", 2)
}

// TestOpenFilesStayWithinLimit checks that idle files and directories hold no descriptors.
func TestOpenFilesStayWithinLimit(t *testing.T) {
	s := newFixture(t, Options{maxOpen: 3})
	var names []string
	for n := range 40 {
		names = append(names, fmt.Sprintf("w%d/app.log", n))
	}
	for seq := range uint64(3) {
		s.write("a", seq+1, names...)
		if s.Dir.numOpenFiles > 3 {
			t.Fatal(s.Dir.numOpenFiles, " files are open")
		}
	}
	s.must(s.Close())
	s.open()
	s.write("a", 4, names...)
	for _, name := range names {
		s.expectRecords(name, "a", 1, 2, 3, 4)
	}
	s.expectEvents()
}

// TestRebuildFindsAllRuns checks that a rebuild finds all runs in all files below the directory, including rotated and compressed ones.
func TestRebuildFindsAllRuns(t *testing.T) {
	for _, c := range []struct {
		name   string
		damage func(state string) error
		want   []EventKind
	}{
		{"deleted", os.RemoveAll, []EventKind{Rebuilt}},
		{"damaged", func(state string) error { return os.WriteFile(filepath.Join(state, "journal"), []byte("x"), 0o640) }, []EventKind{JournalDamaged, Rebuilt}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newFixture(t, Options{})
			f, err := s.OpenFile("w1/all.jsonl", FileOptions{Compression: layout.Zstd})
			s.must(err)
			for seq := range uint64(5) {
				s.write("a", seq+1, "w1/all.jsonl", fmt.Sprintf("%d.jsonl", seq%2))
				s.write("b", seq+1, "b/b/b.jsonl")
				if seq < 4 {
					s.must(s.startGenerations([]*File{f}, nil))
				}
			}
			s.must(s.Close())
			s.must(c.damage(filepath.Join(s.dirPath, stateDir)))
			stopped, cancel := context.WithCancel(context.Background())
			cancel()
			if _, err := Open(stopped, s.dirPath, s.opts); !errors.Is(err, context.Canceled) {
				t.Error("reading everything cannot be ended: ", err)
			}
			s.events = nil
			s.open()
			if a, b := s.Runs()["a"], s.Runs()["b"]; a.LastSeq != 5 || b.LastSeq != 5 || !a.Uncertain {
				t.Error(s.Runs())
			}
			s.expectEvents(c.want...)
			s.write("a", 6, "0.jsonl")
			s.expectRecords("0.jsonl", "a", 1, 3, 5, 6)

			// Run a has continued, so a gap in it is a loss again. Nothing has arrived from b, or from runs whose files were
			// deleted.
			s.must(s.Close())
			s.open()
			if runs := s.Runs(); runs["a"].Uncertain || !runs["b"].Uncertain || s.RunsOrigin() != OriginRebuilt {
				t.Error("at the next start: ", runs, s.RunsOrigin())
			}
		})
	}
}

// TestStaleJournalIsRebuilt restores yesterday's journal from a backup next to today's log, perhaps on another machine. The
// files take precedence.
func TestStaleJournalIsRebuilt(t *testing.T) {
	for _, cuts := range []int{0, 1} {
		m := newDisk().mount()
		s := newFixture(t, Options{FS: m})
		s.write("a", 1, "app.jsonl", "app.log")
		s.must(s.Close())
		journal := m.disk.file(logDir + "/" + journalName)
		s.open()
		m.advance(24 * time.Hour)
		s.write("a", 2, "app.jsonl", "app.log")
		s.write("b", 1, "app.jsonl", "app.log")
		s.must(s.Close())
		m.disk.file(logDir + "/" + journalName).data = journal.data
		m.disk.powerCuts += cuts
		s.open()
		text := string(m.disk.file(logDir + "/app.log").data)
		if s.Runs()["a"].LastSeq != 2 || s.Runs()["b"].LastSeq != 1 || text != line("a", 1)+line("a", 2)+line("b", 1) {
			t.Error(s.Runs(), text)
		}
		s.expectEvents(JournalDamaged, Rebuilt)
	}
}

// TestStaleJournalWithTornCommitKeepsNewerRecords restores a journal that was backed up after a kill in the middle of a
// commit. Later records occupy the range of that commit's remaining bytes, and must not be mistaken for them.
func TestStaleJournalWithTornCommitKeepsNewerRecords(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	s.write("a", 1, "app.jsonl")
	f, err := s.OpenFile("app.jsonl", FileOptions{})
	s.must(err)
	f.Append([]byte(line("a", 2) + line("a", 3)))
	s.must(s.Commit(Commit{Runs: []RunWithID{{ID: "a", Run: Run{Subject: "logs.x.a", LastSeq: 3}}}}))
	journal := slices.Clone(m.disk.file(logDir + "/" + journalName).data)
	s.must(s.Close())
	log := m.disk.file(logDir + "/app.jsonl") // as if the collector had been killed here
	log.data = log.data[:len(line("a", 1))+10]
	m.disk.file(logDir + "/" + journalName).data = slices.Clone(journal)
	s.open()
	m.advance(24 * time.Hour)
	s.write("b", 1, "app.jsonl")
	s.must(s.Close())
	m.disk.file(logDir + "/" + journalName).data = journal
	s.open()
	if text := string(m.disk.file(logDir + "/app.jsonl").data); s.Runs()["b"].LastSeq != 1 || text != line("a", 1)+line("b", 1) {
		t.Error(s.Runs(), text)
	}
}

// TestRunTableSurvivesDeletedDirectory deletes the directory under the collector. The run table must survive.
func TestRunTableSurvivesDeletedDirectory(t *testing.T) {
	needs.Unix(t, "remove a directory that is open")
	s := newFixture(t, Options{})
	s.write("a", 1, "app.jsonl")
	s.must(os.RemoveAll(s.dirPath))
	if err := s.Maintain(); !errors.Is(err, ErrDirectoryLost) {
		t.Fatal(err)
	}
	s.must(s.Recover())
	if s.Runs()["a"].LastSeq != 1 {
		t.Error(s.Runs())
	}
	s.write("a", 2, "app.jsonl")
	s.expectRecords("app.jsonl", "a", 2)
	s.expectEvents(DirectoryLost, FilesMissing)
}

func TestCloseRemovesSocket(t *testing.T) {
	s := newFixture(t, Options{})
	socket := layout.StatePath(s.dirPath, layout.SocketFile)
	s.must(os.WriteFile(socket, nil, 0o600))
	s.must(s.Close())
	if _, err := os.Lstat(socket); !os.IsNotExist(err) {
		t.Errorf("got %v for the socket, want it to be gone", err)
	}
}

// Once the lock file is gone, a successor can take the directory and create its own socket.
func TestCloseKeepsSocketAfterLosingTheLock(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("on Windows a test cannot remove an open file")
	}
	s := newFixture(t, Options{})
	s.must(os.Remove(layout.StatePath(s.dirPath, layout.LockFile)))
	socket := layout.StatePath(s.dirPath, layout.SocketFile)
	s.must(os.WriteFile(socket, nil, 0o600))
	s.must(s.Close())
	if _, err := os.Lstat(socket); err != nil {
		t.Errorf("the successor's socket is gone: %v", err)
	}
}

// TestFileRejectsOutsideAndReservedNames checks that File rejects paths outside the directory and reserved names.
func TestFileRejectsOutsideAndReservedNames(t *testing.T) {
	s := newFixture(t, Options{})
	for name, want := range map[string]error{
		"../app.log": ErrOutsideDir, "/tmp/app.log": ErrOutsideDir, "a/../../b": ErrOutsideDir,
		"app.log.000001": ErrReservedName, "app.log.000001.gz": ErrReservedName, ".logbraid/journal": ErrReservedName, "x.damaged-1": ErrReservedName,
	} {
		if _, err := s.OpenFile(name, FileOptions{}); !errors.Is(err, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestOnlyHousekeeperRemovesRotatedFiles begins a file while another log's file is being compressed, just before its plain form is
// removed. Neither form may be removed then.
func TestOnlyHousekeeperRemovesRotatedFiles(t *testing.T) {
	s := newFixture(t, Options{})
	s.write("a", 1, "app.log")
	for _, name := range []string{"app.log.000001", "app.log.000001.gz", "app.log.000002.gz.tmp"} {
		s.must(os.WriteFile(filepath.Join(s.dirPath, name), nil, 0o640))
	}
	s.write("b", 1, "other.log")
	s.must(s.Recover())
	s.write("c", 1, "third.log")
	if names, err := filepath.Glob(filepath.Join(s.dirPath, "app.log.*")); len(names) != 3 {
		t.Error(names, err)
	}
	f, err := s.OpenFile("app.log", FileOptions{})
	s.must(err)
	s.must(s.startGenerations([]*File{f}, nil))
	if names, err := filepath.Glob(filepath.Join(s.dirPath, "app.log.*")); len(names) != 3 {
		t.Error("after its own rotation: ", names, err)
	}
}

// TestCommitToManyFilesDoesNotSync checks that with hundreds of files in use a commit syncs none of them, unless the policy requires it.
func TestCommitToManyFilesDoesNotSync(t *testing.T) {
	syncs := 0
	m := newDisk().mount()
	m.onSync = func(string) { syncs++ }
	s := newFixture(t, Options{FS: m})
	names := make([]string, 300)
	for i := range names {
		names[i] = fmt.Sprintf("w%d.jsonl", i)
	}
	s.write("a", 1, names...)
	syncs = 0
	for seq := range uint64(10) {
		s.write("a", seq+2, names...)
	}
	if syncs > 0 {
		t.Errorf("%d syncs in 10 commits", syncs)
	}
}

// TestCommitDuringRenameGoesToNextFile has another program rename the log file just as a commit writes to it, compress its
// content, and delete it. The commit must go into the next file.
func TestCommitDuringRenameGoesToNextFile(t *testing.T) {
	for _, to := range []string{"app.jsonl.1", ""} {
		m := newDisk().mount()
		s := newFixture(t, Options{FS: m})
		s.write("a", 1, "app.jsonl", "all.jsonl")
		copied := ""
		m.setPlan(func(_ int, call, name string) outcome {
			if call == "write" && name == logDir+"/app.jsonl" && copied == "" {
				dir, _ := m.disk.find(logDir, true)
				file := dir.entries["app.jsonl"]
				copied = string(file.data)
				dir.set(entryChange{"app.jsonl": nil})
				if to != "" {
					dir.set(entryChange{to: file})
				}
			}
			return outcome{}
		})
		s.write("a", 2, "app.jsonl", "all.jsonl")
		s.write("a", 3, "app.jsonl", "all.jsonl")
		got := copied + string(m.disk.file(logDir+"/app.jsonl").data)
		if want := line("a", 1) + line("a", 2) + line("a", 3); got != want || string(m.disk.file(logDir+"/all.jsonl").data) != want {
			t.Errorf("got\n%s", got)
		}
	}
}

// TestDamagedLastCommitIsNotRolledBack kills the collector, and then flips a bit in its last write. That must not be
// mistaken for an interrupted commit: the other file keeps its records.
func TestDamagedLastCommitIsNotRolledBack(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	s.write("a", 1, "app.jsonl", "app.log")
	s.write("a", 2, "app.jsonl", "app.log")
	disk := m.disk
	m.kill()
	disk.file(logDir + "/app.jsonl").data[len(line("a", 1))+5] ^= 1
	s.opts.FS = disk.mount()
	s.open()
	if text := string(disk.file(logDir + "/app.log").data); text != line("a", 1)+line("a", 2) || s.Runs()["a"].LastSeq != 2 {
		t.Error(text, s.Runs())
	}
	s.expectEvents(Damaged, JournalDamaged, Rebuilt)
}
