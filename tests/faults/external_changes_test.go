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
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// interfereWithFiles has a worker log while action interferes with the log files, for the given number of rounds.
func interfereWithFiles(t *testing.T, delivery string, times int, action func(r *harness.Rig, round int)) *harness.Rig {
	t.Helper()
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(200)
	r.WaitWritten(w)
	for round := range times {
		w.BeginLog(4000)
		action(r, round)
		w.WaitLogged()
		r.WaitWritten(w)
	}
	r.Finish(w)
	return r
}

// awaitRecreated waits until the collector has created the file again and written to it.
func awaitRecreated(t *testing.T, path string) {
	t.Helper()
	harness.Until(t, "a new "+filepath.Base(path), func() bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() > 0
	})
}

// withMovedFiles returns the destinations with their files in order: those moved away in each round, then the current one.
func withMovedFiles(r *harness.Rig, rounds int) []checker.Destination {
	var logs []checker.Destination
	for _, d := range r.Logs {
		for round := range rounds {
			d.Files = append(d.Files, movedPath(d.Path, round))
		}
		d.Files = append(d.Files, d.Path)
		logs = append(logs, d)
	}
	return logs
}

func movedPath(path string, round int) string { return path + ".away-" + string(rune('a'+round)) }

// The files are renamed while the collector has them open, as by logrotate. It creates new ones within a second.
func TestLogFilesRenamed(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, filesRenamed)
}

func filesRenamed(t *testing.T, delivery string) {
	r := interfereWithFiles(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs {
			testutil.Must(t, os.Rename(d.Path, movedPath(d.Path, round)))
		}
		for _, d := range r.Logs {
			awaitRecreated(t, d.Path)
		}
	})
	r.Logs = withMovedFiles(r, 3)
	r.Check()
}

// The files are deleted, and the collector creates new ones. The test keeps the deleted files through hard links, and
// expects every record in one or the other.
func TestLogFilesDeleted(t *testing.T) { harness.EachDelivery(t, filesDeleted) }

func filesDeleted(t *testing.T, delivery string) {
	r := interfereWithFiles(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs {
			testutil.Must(t, os.Link(d.Path, movedPath(d.Path, round)))
			testutil.Must(t, os.Remove(d.Path))
		}
		for _, d := range r.Logs {
			awaitRecreated(t, d.Path)
		}
	})
	r.Logs = withMovedFiles(r, 3)
	r.Check()
	if !collectorLogged(r, "delete") {
		t.Error("the log does not say that its files were deleted")
	}
}

// The files are copied and truncated, as by logrotate's copytruncate, which loses whatever is written between the two steps.
// There must be no hole of zero bytes and no torn line, and the log must report the truncation.
// A file that is left alone must have every record.
func TestLogFilesCopiedAndTruncated(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		t.Run("one", func(t *testing.T) { copyTruncate(t, delivery, 1) })
		t.Run("both", func(t *testing.T) { copyTruncate(t, delivery, 2) })
	})
}

func copyTruncate(t *testing.T, delivery string, files int) {
	r := interfereWithFiles(t, delivery, 3, func(r *harness.Rig, round int) {
		for _, d := range r.Logs[:files] {
			if out, err := exec.Command("cp", d.Path, movedPath(d.Path, round)).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			testutil.Must(t, os.Truncate(d.Path, 0))
		}
	})
	r.Collector.CatchUp()
	// If nothing was written after the last truncation, only the once-a-second file check notices it.
	harness.Until(t, "the collector to tell of the last truncation", func() bool { return collectorLogged(r, "shorter", "truncate", "emptied") })
	r.Collector.Stop()
	if strings.Contains(r.Collector.Stderr(), "went back to an older commit") {
		t.Error("acknowledged records were rolled back")
	}
	for _, d := range r.Logs[files:] {
		harness.CheckExcept(t, r.Ledgers, d)
	}
	for i, d := range withMovedFiles(r, 3)[:files] {
		for _, file := range d.Files[:3] {
			trimPartialLine(t, file) // cp may have stopped in the middle of a line
		}
		allowed := []checker.Kind{checker.Lost, checker.Accounting}
		if i < files-1 { // its copy can hold a commit that is repeated because the next file was emptied
			allowed = append(allowed, checker.Duplicate)
		}
		harness.CheckExcept(t, r.Ledgers, d, allowed...)
	}
}

// trimPartialLine truncates a file after its last newline.
func trimPartialLine(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	testutil.Must(t, err)
	testutil.Must(t, os.Truncate(path, int64(bytes.LastIndexByte(b, '\n')+1)))
}

// collectorLogged reports whether one of the collector's own records contains any of the words.
func collectorLogged(r *harness.Rig, words ...string) bool {
	r.T.Helper()
	return slices.ContainsFunc(r.Lines(`"logger":"logbraid"`), func(line string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(line), word) })
	})
}

// whilePaused runs action while the collector is stopped, so that its once-a-second directory check cannot see a half-done
// change.
func whilePaused(r *harness.Rig, action func() error) {
	r.T.Helper()
	r.Collector.Pause()
	err := action()
	r.Collector.Continue()
	testutil.Must(r.T, err)
}

// The log directory is deleted while the collector runs. It must stall or recreate the directory, and report that, instead
// of writing to unlinked files.
func TestLogDirectoryDeleted(t *testing.T) { harness.EachDelivery(t, directoryDeleted) }

func directoryDeleted(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	keep := t.TempDir() // for hard links, which need the same file system as the log directory
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(500)
	r.WaitWritten(w)
	var logs []checker.Destination
	for _, d := range r.Logs {
		kept := filepath.Join(keep, filepath.Base(d.Path))
		testutil.Must(t, os.Link(d.Path, kept))
		d.Files = []string{kept, d.Path}
		logs = append(logs, d)
	}
	// In a half-deleted directory the collector would recreate a file, which would either block the removal or be deleted
	// with its records.
	whilePaused(r, func() error { return os.RemoveAll(r.Collector.Dir) })
	w.Log(2000)
	for _, d := range r.Logs {
		awaitRecreated(t, d.Path)
	}
	r.Logs = logs
	r.Finish(w)
	r.Check()
}

// The log directory is replaced by a symbolic link to another one. Nothing may be written through the link.
func TestLogDirectoryReplacedByLink(t *testing.T) { harness.EachDelivery(t, symbolicLink) }

func symbolicLink(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(500)
	r.WaitWritten(w)
	elsewhere := t.TempDir()
	dir, moved := r.Collector.Dir, r.Collector.Dir+".moved"
	// If the collector found the path missing, it would recreate the directory, which would block the link.
	whilePaused(r, func() error { return errors.Join(os.Rename(dir, moved), os.Symlink(elsewhere, dir)) })
	w.BeginLog(3000)
	harness.Until(t, "the collector to notice", func() bool {
		s := r.Collector.Stats()
		return s.Stalled != "" || strings.Contains(r.Collector.Stderr(), "directory")
	})
	if entries, err := os.ReadDir(elsewhere); err != nil || len(entries) > 0 {
		t.Errorf("the collector wrote through the link: %v, %v", entries, err)
	}
	whilePaused(r, func() error { return errors.Join(os.Remove(dir), os.Rename(moved, dir)) })
	w.WaitLogged()
	r.Finish(w)
	r.Check()
	if entries, err := os.ReadDir(elsewhere); err != nil || len(entries) > 0 {
		t.Errorf("the collector wrote through the link: %v, %v", entries, err)
	}
}

// The log directory loses all its permissions, so that no new file can be created when a rotation is due.
func TestLogDirectoryWithoutPermission(t *testing.T) {
	if os.Getuid() == 0 {
		if _, err := exec.LookPath("setpriv"); err != nil {
			t.Skip("root may do everything, and there is no setpriv to take the right away")
		}
	}
	harness.EachDelivery(t, noPermission)
}

func noPermission(t *testing.T, delivery string) {
	dir := t.TempDir()
	path := filepath.Join(dir, "app.jsonl")
	var options []harness.Option
	if os.Getuid() == 0 { // drop root's capabilities to bypass file permissions
		options = append(options, harness.WithWrapper("setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-dac_override,-dac_read_search"))
	}
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: []string{"json://" + path + "?rotate=100KiB&keep=1000"}}, options...)
	r.Logs = []checker.Destination{{Path: path}}
	w := r.Worker("w1", harness.WorkerSpec{Payload: 300})
	w.Log(200)
	r.WaitWritten(w)
	testutil.Must(t, os.Chmod(dir, 0))
	t.Cleanup(func() { os.Chmod(dir, 0o755) })
	w.BeginLog(3000)
	harness.Until(t, "the collector to stall", func() bool { return r.Collector.Stats().Stalled != "" })
	testutil.Must(t, os.Chmod(dir, 0o755))
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}
