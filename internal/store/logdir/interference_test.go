package logdir

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// An interference is what another program does to a log file. It leaves the old content under the name saved.
type interference func(d *disk, dir *node, name, saved string)

// copyAndTruncate takes no time between its two steps, so it loses nothing itself.
func copyAndTruncate(d *disk, dir *node, name, saved string) {
	copied := d.newNode(false)
	copied.data = dir.entries[name].data
	dir.set(entryChange{saved: copied})
	dir.entries[name].data = nil
}

func renameAway(_ *disk, dir *node, name, saved string) {
	dir.set(entryChange{saved: dir.entries[name], name: nil})
}

func renameAndCreate(d *disk, dir *node, name, saved string) {
	dir.set(entryChange{saved: dir.entries[name], name: d.newNode(false)})
}

var threeLogs = []string{"a.jsonl", "b.jsonl", "c.jsonl"}

// commitToThreeLogs commits one record of run a.
func (s *fixture) commitToThreeLogs(seq uint64) error {
	for _, name := range threeLogs {
		f, err := s.OpenFile(name, FileOptions{})
		s.must(err)
		f.Append([]byte(line("a", seq)))
	}
	return s.Commit(Commit{Runs: []RunWithID{{ID: "a", Run: Run{Subject: "logs.x.a", LastSeq: seq}}}})
}

// Another program rotates two of three logs, each at any call of a commit. Every log must keep every record, once. The exception is
// a copy of the first log: it keeps a commit that is undone and repeated because of the second.
func TestExternalRotationAtEveryCall(t *testing.T) {
	long.Costly(t)
	for name, rotate := range map[string]interference{"copytruncate": copyAndTruncate, "nocreate": renameAway, "create": renameAndCreate} {
		for _, suffix := range []string{".1", ".saved"} { // only the first is a name of logrotate's
			for _, synced := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/synced=%v", name, suffix, synced), func(t *testing.T) {
					r := externalRotation{rotate: rotate, suffix: suffix, synced: synced}
					undisturbedCalls := r.run(t, nil)
					for first := range undisturbedCalls {
						for _, order := range [][]string{{"a.jsonl", "b.jsonl"}, {"b.jsonl", "a.jsonl"}} {
							for second := first; ; second += step {
								calls := r.run(t, map[string]int{order[0]: first, order[1]: second})
								if second >= calls { // a rotation changes the number of calls
									break
								}
							}
						}
					}
				})
			}
		}
	}
}

type externalRotation struct {
	rotate interference
	suffix string
	synced bool // whether the earlier commits are synced
}

// run rotates each log of at before that call of the third commit, and checks the files. It returns the commit's number of calls.
func (r externalRotation) run(t *testing.T, at map[string]int) (calls int) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	dir := m.disk.file(logDir)
	s.must(errors.Join(s.commitToThreeLogs(1), s.commitToThreeLogs(2)))
	if r.synced {
		s.must(s.syncAll())
	}
	mayRepeat := map[string]bool{}
	m.setPlan(func(int, string, string) outcome {
		for _, name := range threeLogs {
			if call, ok := at[name]; ok && call == calls {
				original := dir.entries[name]
				r.rotate(m.disk, dir, name, name+r.suffix)
				mayRepeat[name] = name == "a.jsonl" && dir.entries[name] == original
			}
		}
		calls++
		return outcome{}
	})
	err := s.commitToThreeLogs(3)
	m.setPlan(nil)
	if err != nil {
		s.must(errors.Join(s.Recover(), s.commitToThreeLogs(3)))
	}
	s.must(errors.Join(s.commitToThreeLogs(4), s.Audit(), s.Close()))
	if r.suffix == ".1" && !s.Intact() {
		t.Fatalf("rotated at %v: records count as missing: %v", at, s.events)
	}
	for _, name := range threeLogs {
		got := string(dir.entries[name].data)
		if saved := dir.entries[name+r.suffix]; saved != nil {
			if mayRepeat[name] && strings.HasSuffix(string(saved.data), line("a", 3)) {
				got = strings.TrimPrefix(got, line("a", 3))
			}
			got = string(saved.data) + got
		}
		if last, err := lastSeqs(got); err != nil || last["a"] != 4 {
			t.Fatalf("rotated at %v: %s: %v\n%s%v", at, name, err, got, s.events)
		}
	}
	if slices.ContainsFunc(s.events, func(e Event) bool { return e.Kind == CommitsRolledBack }) {
		t.Fatalf("rotated at %v: %v", at, s.events)
	}
	return calls
}

// The opposite case: the disk has lost acknowledged commits of one file. They are rolled back in all, also during a rename.
func TestCommitsLostByFailedSyncAreRolledBack(t *testing.T) {
	m := newDisk().mount()
	s := newFixture(t, Options{FS: m})
	dir := m.disk.file(logDir)
	s.must(errors.Join(s.commitToThreeLogs(1), s.syncAll(), s.commitToThreeLogs(2)))
	m.setPlan(func(_ int, op, name string) outcome {
		switch {
		case op == "write" && strings.HasSuffix(name, "a.jsonl") && dir.entries["a.jsonl"] != nil:
			renameAway(m.disk, dir, "a.jsonl", "a.jsonl.1")
		case op == "sync" && strings.HasSuffix(name, "b.jsonl"):
			dir.entries["b.jsonl"].data = []byte(line("a", 1))
			m.plan = nil
			return outcome{err: syscall.EIO}
		}
		return outcome{}
	})
	if s.commitToThreeLogs(3) == nil {
		t.Fatal("the commit succeeded after a failed sync")
	}
	s.must(s.Recover())
	s.expectEvents(Renamed, CommitsRolledBack)
	if got := string(dir.entries["c.jsonl"].data); got != line("a", 1) || s.Runs()["a"].LastSeq != 1 {
		t.Errorf("the run is at %d, and the file has\n%s", s.Runs()["a"].LastSeq, got)
	}
}
