//go:build linux

package faults

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// meddle has a worker log while somebody else does something to the log files; again and again they say.
func meddle(t *testing.T, delivery string, times int, deed func(r *harness.Rig, round int)) *harness.Rig {
	t.Helper()
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.Steady)
	w.Log(200)
	r.Written(w)
	for round := range times {
		w.BeginLog(4000)
		deed(r, round)
		w.WaitLogged()
		r.Written(w)
	}
	r.Finish(w)
	return r
}

// there waits until the collector has created the file again.
func there(t *testing.T, path string) {
	t.Helper()
	harness.Until(t, "a new "+filepath.Base(path), func() bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() > 0
	})
}

// aside gives each log's files in order: those that were put aside in each round, and the present one.
func aside(r *harness.Rig, rounds int) []checker.Destination {
	var logs []checker.Destination
	for _, d := range r.Logs {
		for round := range rounds {
			d.Files = append(d.Files, away(d.Path, round))
		}
		d.Files = append(d.Files, d.Path)
		logs = append(logs, d)
	}
	return logs
}

func away(path string, round int) string { return path + ".away-" + string(rune('a'+round)) }

// Logrotate renames the files under the collector's hands. New ones are begun in less than a second.
func TestLogFilesRenamed(t *testing.T) { harness.Both(t, renamed) }

func renamed(t *testing.T, delivery string) {
	r := meddle(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs {
			if err := os.Rename(d.Path, away(d.Path, round)); err != nil {
				t.Fatal(err)
			}
		}
		for _, d := range r.Logs {
			there(t, d.Path)
		}
	})
	r.Logs = aside(r, 3)
	r.Check()
}

// The files are deleted. The collector begins new ones; with hard links the test keeps the deleted ones and finds
// everything in one or the other.
func TestLogFilesDeleted(t *testing.T) { harness.Both(t, deleted) }

func deleted(t *testing.T, delivery string) {
	r := meddle(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs {
			if err := os.Link(d.Path, away(d.Path, round)); err != nil {
				t.Fatal(err)
			}
			if err := os.Remove(d.Path); err != nil {
				t.Fatal(err)
			}
		}
		for _, d := range r.Logs {
			there(t, d.Path)
		}
	})
	r.Logs = aside(r, 3)
	r.Check()
	if !tells(r, "delete") {
		t.Error("the log does not say that its files were deleted")
	}
}

// Copytruncate. What is written between the copy and the truncation is lost, by the one who truncates; there is no hole of
// zero bytes and no torn line, and the log says what happened.
func TestLogFilesCopiedAndTruncated(t *testing.T) { harness.Both(t, copyTruncate) }

func copyTruncate(t *testing.T, delivery string) {
	r := meddle(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs {
			if out, err := exec.Command("cp", d.Path, away(d.Path, round)).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if err := os.Truncate(d.Path, 0); err != nil {
				t.Fatal(err)
			}
		}
	})
	r.Collector.CatchUp()
	// Where nothing more was written behind the last truncation, only the look that comes once a second notices it.
	harness.Until(t, "the collector to tell of the last truncation", func() bool { return tells(r, "shorter", "truncate", "emptied") })
	r.Collector.Stop()
	for _, d := range aside(r, 3) {
		for _, file := range d.Files[:3] {
			wholeLines(t, file) // cp may have stopped in the middle of a line
		}
		harness.CheckBut(t, r.Ledgers, d, checker.Lost, checker.Accounting)
	}
}

// wholeLines cuts what follows the last newline.
func wholeLines(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, int64(bytes.LastIndexByte(b, '\n')+1)); err != nil {
		t.Fatal(err)
	}
}

// tells looks for a record of the collector's own that has one of the words in it.
func tells(r *harness.Rig, words ...string) bool {
	r.T.Helper()
	return slices.ContainsFunc(r.Lines(`"logger":"logbraid"`), func(line string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(line), word) })
	})
}

// unseen does something to the log directory while the collector is stopped, which once a second looks at it: it finds all of it done.
func unseen(r *harness.Rig, deed func() error) {
	r.T.Helper()
	r.Collector.Pause()
	err := deed()
	r.Collector.Continue()
	if err != nil {
		r.T.Fatal(err)
	}
}

// The log directory is deleted under the collector. It stalls or makes it anew, and says so; it does not go on writing
// into files that nobody can see.
func TestLogDirectoryDeleted(t *testing.T) { harness.Both(t, directoryDeleted) }

func directoryDeleted(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	keep := t.TempDir() // hard links: the same file system as the log directory
	w := r.Worker("w1", harness.Steady)
	w.Log(500)
	r.Written(w)
	var logs []checker.Destination
	for _, d := range r.Logs {
		kept := filepath.Join(keep, filepath.Base(d.Path))
		if err := os.Link(d.Path, kept); err != nil {
			t.Fatal(err)
		}
		d.Files = []string{kept, d.Path}
		logs = append(logs, d)
	}
	// In a directory that is half deleted it would make a file anew, which is in the way, or is deleted as well with what was said in it.
	unseen(r, func() error { return os.RemoveAll(r.Collector.Dir) })
	w.Log(2000)
	for _, d := range r.Logs {
		there(t, d.Path)
	}
	r.Logs = logs
	r.Finish(w)
	r.Check()
}

// In place of the log directory stands a symbolic link to another. Nothing is ever written through it.
func TestLogDirectoryReplacedByLink(t *testing.T) { harness.Both(t, symbolicLink) }

func symbolicLink(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.Steady)
	w.Log(500)
	r.Written(w)
	elsewhere := t.TempDir()
	dir, moved := r.Collector.Dir, r.Collector.Dir+".moved"
	// Where it finds nothing it would make a directory anew, which is in the way.
	unseen(r, func() error { return errors.Join(os.Rename(dir, moved), os.Symlink(elsewhere, dir)) })
	w.BeginLog(3000)
	harness.Until(t, "the collector to notice", func() bool {
		s := r.Collector.Stats()
		return s.Stalled != "" || strings.Contains(r.Collector.Stderr(), "directory")
	})
	if entries, err := os.ReadDir(elsewhere); err != nil || len(entries) > 0 {
		t.Errorf("the collector wrote through the link: %v, %v", entries, err)
	}
	unseen(r, func() error { return errors.Join(os.Remove(dir), os.Rename(moved, dir)) })
	w.WaitLogged()
	r.Finish(w)
	r.Check()
	if entries, err := os.ReadDir(elsewhere); err != nil || len(entries) > 0 {
		t.Errorf("the collector wrote through the link: %v, %v", entries, err)
	}
}

// The log directory loses all its permissions, so that no new file can be made in it when a rotation is due.
func TestLogDirectoryWithoutPermission(t *testing.T) {
	if os.Getuid() == 0 {
		if _, err := exec.LookPath("setpriv"); err != nil {
			t.Skip("root may do everything, and there is no setpriv to take the right away")
		}
	}
	harness.Both(t, noPermission)
}

func noPermission(t *testing.T, delivery string) {
	dir := t.TempDir()
	path := filepath.Join(dir, "app.jsonl")
	var options []harness.Option
	if os.Getuid() == 0 { // root without the right to pass over permissions
		options = append(options, harness.Under("setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-dac_override,-dac_read_search"))
	}
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: []string{"json://" + path + "?rotate=100KiB&keep=1000"}}, options...)
	r.Logs = []checker.Destination{{Path: path}}
	w := r.Worker("w1", harness.WorkerSpec{Payload: 300})
	w.Log(200)
	r.Written(w)
	if err := os.Chmod(dir, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.Chmod(dir, 0o755) })
	w.BeginLog(3000)
	harness.Until(t, "the collector to stall", func() bool { return r.Collector.Stats().Stalled != "" })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}
