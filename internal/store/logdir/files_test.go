//go:build unix

package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// add commits text to a file.
func (s *fixture) add(name string, o FileOptions, text string) *File {
	s.t.Helper()
	f, err := s.OpenFile(name, o)
	s.must(err)
	f.Append([]byte(text))
	s.must(s.Commit(Commit{}))
	return f
}

// names lists the directory's content, except for the state directory.
func (s *fixture) names() (names []string) {
	s.must(fs.WalkDir(os.DirFS(s.dirPath), ".", func(name string, _ fs.DirEntry, err error) error {
		if name != "." && !strings.HasPrefix(name, stateDir) {
			names = append(names, name)
		}
		return err
	}))
	return names
}

func TestRotationKeepsFilesWithinSize(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	const limit = 1000
	huge := strings.Repeat("x", 3*limit) + "\n"
	want := strings.Repeat("left by somebody else\n", 45)
	s.must(os.WriteFile(s.absPath("app.log"), []byte(want), 0o640))
	var f *File
	for i, records := range []int{1, 200, 3, 30, 31, 0, 100} {
		text := strings.Repeat(fmt.Sprintf("record of commit %d\n    its stack\n", i), records)
		if records == 0 {
			text = "before\n" + huge + "behind\n"
		}
		f, want = s.add("app.log", FileOptions{RotateSize: limit}, text), want+text
	}
	got, names := "", s.names()
	for _, name := range append(names[1:], names[0]) {
		text, err := os.ReadFile(s.absPath(name))
		s.must(err)
		if got += string(text); len(text) > limit && string(text) != huge || text[0] == ' ' {
			t.Errorf("%s has %d bytes: %.20q", name, len(text), text)
		}
	}
	if at, err := layout.ReadCommittedCursor(s.dirPath, "app.log"); got != want || at != f.CommittedCursor() || at.Generation != uint64(len(names)) {
		t.Errorf("%d of %d bytes in %d files; committed %v, for readers %v %v", len(got), len(want), len(names), f.CommittedCursor(), at, err)
	}
	s.expectEvents()
}

func TestModeAndOwnerAreKept(t *testing.T) {
	for _, mode := range []fs.FileMode{0o600, 0o664} {
		s := newFixture(t, Options{Sync: SyncNever})
		o, log := FileOptions{RotateSize: 100, Compression: layout.Gzip}, s.absPath("app.log")
		s.must(errors.Join(os.WriteFile(log, []byte("torn"), 0), os.Chmod(log, mode)))
		if os.Getuid() == 0 {
			s.must(os.Chown(log, 12, 34))
		}
		want, err := s.root.Lstat("app.log")
		s.must(err)
		s.add("app.log", o, line("a", 1))
		s.add("app.log", o, line("a", 2))
		s.add("app.log", o, line("a", 3)+line("a", 4)+line("a", 5))
		s.must(errors.Join(s.Close(), os.Rename(log, log+".1"))) // logrotate with nocreate
		s.open()
		s.add("app.log", o, line("a", 6))
		for _, name := range s.names() {
			if got, err := s.root.Lstat(name); got.Mode != mode || got.Owner != want.Owner {
				t.Errorf("%s: %v %v %v, want %v %v", name, got.Mode, got.Owner, err, mode, want.Owner)
			}
		}
		if len(s.names()) != 7 {
			t.Error(s.names())
		}
	}
}

// Retention covers the files of workers that never return, but no other file whose name matches.
func TestRetentionDeletesLogsOfFormerWorkers(t *testing.T) {
	for _, restart := range []bool{false, true} {
		s := newFixture(t, Options{Sync: SyncNever})
		s.now = time.Now()
		o := FileOptions{RotateSize: 100, MaxAge: 24 * time.Hour}
		s.add("gone/app.jsonl", o, line("a", 1)+line("a", 2)+line("a", 3))
		s.add("busy/app.jsonl", o, line("b", 1))
		s.add("other/app.jsonl", FileOptions{}, line("c", 1))
		s.must(errors.Join(os.Mkdir(s.absPath("user"), 0o700), os.WriteFile(s.absPath("user/app.jsonl"), []byte("not ours\n"), 0o600)))
		s.must(errors.Join(os.Mkdir(s.absPath("w"), 0o700), os.WriteFile(s.absPath("w/app.jsonl"), []byte(line("e", 1)), 0o600)))
		if restart {
			s.must(s.Close())
			s.open()
		}
		var expired []string
		s.AddTemplate(LogTemplate{
			Path: "{worker}/app.jsonl", Options: o,
			MayOwn:    func(name string) bool { return name != "other/app.jsonl" },
			OnExpired: func(name string) { expired = append(expired, name) },
		})
		before := s.names()
		if s.must(s.MaintainAll()); !slices.Equal(s.names(), before) {
			t.Error("too early:", s.names())
		}
		s.now = s.now.Add(48 * time.Hour)
		s.must(errors.Join(os.Chtimes(s.absPath("busy/app.jsonl"), s.now, s.now), s.MaintainAll(), s.MaintainAll()))
		if got := strings.Join(s.names(), " "); got != "busy busy/app.jsonl other other/app.jsonl user user/app.jsonl" {
			t.Error(got)
		}
		if slices.Contains(s.history.Base.Paths(), "gone/app.jsonl") || (len(expired) == 1) == restart {
			t.Error(s.history.Base.Paths(), expired)
		}
		s.now = time.Now()
		s.add("gone/app.jsonl", o, line("d", 1))
		s.must(s.MaintainAll())
		s.expectRecords("gone/app.jsonl", "d", 1)
		s.expectEvents(RetentionSkipped)
	}
}

func TestAuditDistinguishesLossFromRetention(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	for seq := range uint64(8) {
		s.add("app.jsonl", FileOptions{RotateSize: 100, KeepFiles: 3}, line("a", seq+1))
	}
	s.must(s.MaintainAll())
	s.expectEvents()
	for i, damage := range []func(string) error{os.Remove, func(path string) error { return os.Truncate(path, 10) }} {
		s.must(errors.Join(damage(s.absPath(layout.RotatedName("app.jsonl", uint64(5+i)))), s.MaintainAll(), s.Close()))
		s.open()
		if len(s.events) != 1 || !s.events[0].RecordsMissing {
			t.Error(s.events)
		}
		s.expectEvents(FilesMissing)
	}
}

func TestAuditTracksDamageToCompressedFiles(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	fill := func(o FileOptions) {
		for seq := range uint64(4) {
			s.add("app.jsonl", o, line(fmt.Sprint("run", len(s.names())), seq+1))
		}
	}
	expect := func(change error, intact bool, events ...EventKind) {
		t.Helper()
		s.now = s.now.Add(5 * time.Second) // long before the next sweep
		if s.must(errors.Join(change, s.Maintain())); s.Intact() != intact {
			t.Errorf("intact: %v", !intact)
		}
		s.expectEvents(events...)
	}
	first, second := s.absPath(layout.RotatedName("app.jsonl", 1)), s.absPath(layout.RotatedName("app.jsonl", 2))
	fill(FileOptions{RotateSize: 100})
	whole, err := os.ReadFile(first)
	expect(err, true)
	expect(os.Truncate(first, 10), false, FilesMissing)
	s.must(s.Close())
	s.open()
	fill(FileOptions{RotateSize: 100, Compression: layout.Gzip})
	expect(nil, false) // compression hides its size
	expect(errors.Join(os.Remove(first+".gz"), os.WriteFile(first, whole, 0o600)), true)

	expect(os.Truncate(second+".gz", 0), false, FilesMissing)
	s.add("app.jsonl", FileOptions{RotateSize: 100, Compression: layout.Gzip}, line("b", 1))
	s.must(s.Close())
	s.open()
	s.add("app.jsonl", FileOptions{RotateSize: 100, KeepFiles: 1}, line("b", 2))
	expect(nil, true) // retention has expired the damaged file
}

// Cursors rely on generations 1, 2, 3, ... however logrotate names the files.
func TestFileGenerationsStaySequentialUnderLogrotate(t *testing.T) {
	for _, suffixes := range [][]string{{".3", ".2", ".1"}, {".1798191350", ".1798277750", ".1798364150"}} {
		s := newFixture(t, Options{Sync: SyncNever})
		log := s.absPath("app.jsonl")
		for i, suffix := range suffixes {
			if f := s.add("app.jsonl", FileOptions{}, line("a", uint64(i+1))); f.CommittedCursor().Generation != uint64(i+1) {
				t.Error(i, f.CommittedCursor())
			}
			if s.must(os.Rename(log, log+suffix)); i == 1 {
				s.must(s.Close())
				s.open()
			}
		}
		s.must(errors.Join(os.Remove(log+suffixes[0]), s.MaintainAll()))
		s.expectEvents(Renamed, Renamed, Renamed)
		files, err := layout.ListRotated(log)
		if layout.AssignGenerations(log, files); len(files) != 2 || files[0].Generation != 2 || files[1].Generation != 3 {
			t.Error(files, err)
		}
	}
}

func TestRebuildReadsLongAndRewrittenRecords(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	s.add("long.jsonl", FileOptions{}, strings.Replace(line("a", 1), "mmm", strings.Repeat("m", 600_000), 1))
	s.add("edited.jsonl", FileOptions{}, "\xef\xbb\xbf"+`{"seq": 4, "run": "b", "worker": "w", "app": "x", "time": "2026-01-01T00:00:00Z"}`+"\r\n")
	s.must(errors.Join(s.Close(), os.Remove(s.absPath(journalName))))
	if s.open(); s.Runs()["a"].LastSeq != 1 || s.Runs()["b"].LastSeq != 4 {
		t.Error(s.Runs())
	}
}

func TestOpenSkipsUnreadableSubdirectory(t *testing.T) {
	m := newDisk().mount()
	m.disk.makeDir(m.disk.root, strings.TrimPrefix(logDir, "/")+"/lost+found")
	refused := false
	m.setPlan(func(_ int, _, name string) outcome {
		if strings.Contains(name, "lost+found/") {
			refused = true
			return outcome{err: syscall.EACCES}
		}
		return outcome{}
	})
	s := newFixture(t, Options{FS: m})
	if s.expectEvents(); !refused || s.RunsOrigin() != OriginNew {
		t.Error(refused, s.RunsOrigin())
	}
}

// The last synced entry lists the file as empty, like the one that logrotate has put in its place.
func TestRecoveryAfterLogrotateOfAnUnsyncedFile(t *testing.T) {
	for name, rotate := range map[string]func(active string, text []byte) error{
		"create": func(active string, _ []byte) error {
			return errors.Join(os.Rename(active, active+".1"), os.WriteFile(active, nil, 0o600))
		},
		"create, original deleted": func(active string, text []byte) error {
			return errors.Join(os.WriteFile(active+".1", text, 0o600), os.WriteFile(active+".new", nil, 0o600), os.Rename(active+".new", active))
		},
		"copytruncate": func(active string, text []byte) error {
			return errors.Join(os.WriteFile(active+".1", text, 0o600), os.Truncate(active, 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever})
			s.write("a", 1, "app.jsonl")
			s.write("a", 2, "app.jsonl")
			s.must(rotate(s.dirPath+"/app.jsonl", []byte(line("a", 1)+line("a", 2))))
			_ = s.setErr(errMoved)
			s.must(s.Recover())
			s.expectEvents(Renamed)
			if last := s.Runs()["a"].LastSeq; last != 2 {
				t.Errorf("the run is at %d, want 2", last)
			}
			s.write("a", 3, "app.jsonl")
			s.expectRecords("app.jsonl.1", "a", 1, 2)
			s.expectRecords("app.jsonl", "a", 3)
		})
	}
}

// The collector is killed at each call of a commit, also in the middle of a write, and the journal is deleted. The commit is
// resent from the last seq in the rebuilt table. It may span several files of either log.
func TestRebuildAfterKillDuringLargeCommit(t *testing.T) {
	long.Costly(t)
	threeLines := int64(len(line("a", 1) + line("a", 2) + line("a", 3)))
	sizes := []int64{0, threeLines, 2 * threeLines}
	for _, order := range [][]string{{"app.jsonl", "copy.jsonl"}, {"copy.jsonl", "app.jsonl"}} {
		for _, mainSize := range sizes {
			for _, copySize := range sizes {
				options := map[string]FileOptions{"app.jsonl": {RotateSize: mainSize}, "copy.jsonl": {RotateSize: copySize}}
				t.Run(fmt.Sprint(order, mainSize, copySize), func(t *testing.T) {
					rebuildAfterEachKill(t, order, options, outcome{dies: true})
					rebuildAfterEachKill(t, order, options, outcome{dies: true, partial: true})
				})
			}
		}
	}
}

func rebuildAfterEachKill(t *testing.T, order []string, options map[string]FileOptions, kill outcome) {
	const records = 9
	commit := func(s *fixture, from uint64) error {
		for _, name := range order {
			f, err := s.OpenFile(name, options[name])
			if err != nil {
				return err
			}
			for seq := from; seq <= records; seq++ {
				f.Append([]byte(line("a", seq)))
			}
		}
		return s.Commit(Commit{Runs: []RunWithID{{ID: "a", Run: Run{Subject: "logs.x.a", LastSeq: records}}}})
	}
	var want string
	for seq := range uint64(records) {
		want += line("a", seq+1)
	}
	for calls, done := 0, false; !done; calls++ {
		disk := newDisk()
		m := disk.mount()
		s := newFixture(t, Options{FS: m, MainLog: "app.jsonl"})
		left := calls
		m.setPlan(func(int, string, string) outcome {
			if left--; left < 0 {
				return kill
			}
			return outcome{}
		})
		done = commit(s, 1) == nil && left >= 0
		m.kill()
		state, _ := disk.find(logDir+"/"+stateDir, true)
		state.set(entryChange{"journal": nil})
		written, _ := disk.content(logDir + "/copy.jsonl")
		copyCanBeWhole := written != "" && !kill.partial && options["app.jsonl"].RotateSize == 0
		s = newFixture(t, Options{FS: disk.mount(), MainLog: "app.jsonl"})
		if names := disk.names(); strings.Contains(names, stagedSuffix) {
			t.Fatalf("killed at call %d: hidden files are left for a later rebuild: %s", calls, names)
		}
		s.must(commit(s, s.Runs()["a"].LastSeq+1))
		if got, err := disk.content(logDir + "/app.jsonl"); err != nil || got != want {
			t.Fatalf("killed at call %d (%+v): %v\n%s", calls, kill, err, got)
		}
		got, err := disk.content(logDir + "/copy.jsonl")
		repeats := slices.ContainsFunc(slices.Collect(strings.Lines(got)), func(l string) bool { return strings.Count(got, l) > 1 })
		if err != nil || repeats || copyCanBeWhole && got != want {
			t.Fatalf("killed at call %d (%+v): the copy: %v\n%s", calls, kill, err, got)
		}
	}
}

// The hidden files of the former main log are the only copy of records that a filtered log makes the rebuild count.
func TestRebuildFinishesLargeCommitOfFormerMainLog(t *testing.T) {
	disk := newDisk()
	m := disk.mount()
	s := newFixture(t, Options{FS: m, MainLog: "app.jsonl"})
	all := testutil.Value(s.OpenFile("app.jsonl", FileOptions{RotateSize: int64(len(line("a", 1) + line("a", 2)))}))
	var want string
	for seq := range uint64(6) {
		want += line("a", seq+1)
	}
	all.Append([]byte(want))
	testutil.Value(s.OpenFile("some.jsonl", FileOptions{})).Append([]byte(line("a", 5)))
	m.setPlan(func(_ int, op, name string) outcome {
		return outcome{dies: op == "rename" && strings.HasSuffix(name, "app.jsonl")}
	})
	_ = s.Commit(Commit{Runs: []RunWithID{{ID: "a", Run: Run{Subject: "logs.x.a", LastSeq: 6}}}})
	m.kill()
	if names := disk.names(); !strings.Contains(names, stagedSuffix) {
		t.Fatalf("the kill has left no hidden file: %s", names)
	}
	state, _ := disk.find(logDir+"/"+stateDir, true)
	state.set(entryChange{"journal": nil})

	s = newFixture(t, Options{FS: disk.mount(), MainLog: "new.jsonl"})
	if got, err := disk.content(logDir + "/app.jsonl"); err != nil || got != want || s.Runs()["a"].LastSeq != 6 {
		t.Errorf("got the run %v and %v:\n%s\nwant records 1 to 6", s.Runs()["a"], err, got)
	}
}
