//go:build unix

package changes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// state returns the collector's state directory.
func (r *rig) state() string { return filepath.Join(r.dir, ".logbraid") }

func (r *rig) copy(from, to string) {
	r.t.Helper()
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
}

// An old backup of .logbraid is restored beside the current log. The log files take precedence.
func TestLogFilesOverrideRestoredState(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, stateFromBackup)
}

func stateFromBackup(t *testing.T, delivery string) {
	for _, options := range []string{"", "?rotate=200KiB&compress=gzip"} {
		r := newRig(t, delivery, "app", options, "--stream-keep", "1h")
		w1, w2 := r.worker("w1"), r.worker("w2")
		r.log(w1, 1000)
		backup := filepath.Join(t.TempDir(), "yesterday")
		r.restart(func() { r.copy(r.state(), backup) })
		r.log(w1, 3000)
		r.log(w2, 3000)
		r.restart(func() {
			testutil.Must(r.t, os.RemoveAll(r.state()))
			r.copy(backup, r.state())
		})
		r.log(w1, 1000)
		r.finish(w1, w2)
	}
}

// .logbraid is deleted. It is rebuilt from all log files, including compressed ones and those in subdirectories. Nothing is
// written twice, although the stream still has every message.
func TestDeletedStateIsRebuilt(t *testing.T) { harness.EachDelivery(t, stateDeleted) }

func stateDeleted(t *testing.T, delivery string) {
	r := newRig(t, delivery, "etl/today/app", "?rotate=200KiB&compress=zstd", "--stream-keep", "1h")
	w1, w2 := r.worker("w1"), r.worker("w2")
	r.log(w1, 3000)
	r.log(w2, 100)
	for range 2 {
		r.restart(func() { testutil.Must(r.t, os.RemoveAll(r.state())) })
		r.log(w1, 1000)
	}
	w3 := r.worker("w3") // a run that starts after the rebuild
	r.log(w3, 100)
	r.restart(func() {})
	r.finish(w1, w2, w3)
}

// The collector is killed while it writes, and then .logbraid is deleted. A text file may lack records of the last commit,
// since its lines have no run and seq.
func TestStateDeletedAfterKill(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, stateDeletedAfterKill)
}

func stateDeletedAfterKill(t *testing.T, delivery string) {
	r := newRig(t, delivery, "app", "", "--stream-keep", "1h")
	r.logs = r.logs[:1]
	w := r.worker("w1")
	r.log(w, 100)
	for range 2 {
		before := r.size()
		w.BeginLog(5000)
		harness.Until(t, "more in the log file", func() bool { return r.size() > before })
		r.collector.Kill()
		testutil.Must(r.t, os.RemoveAll(r.state()))
		r.start()
		w.WaitLogged()
	}
	r.finish(w)
}

func (r *rig) size() int64 {
	info, err := os.Stat(r.logs[0].Path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// The log continues in a new directory while a worker is running. Together the two are complete, and the new one reports no
// loss.
func TestLogContinuesInNewDirectory(t *testing.T) {
	t.Parallel()
	r := newRig(t, "direct", "app", "")
	w := r.worker("w1")
	r.log(w, 100)
	r.stop()
	other := r.standby()
	other.log(w, 100)
	w.Finish()
	other.stop()
	harness.Check(t, r.ledgers, checker.Destination{Path: r.dir, Files: []string{r.logs[0].Path, other.logs[0].Path}})
	if contains(other.logs[0].Path, "lost") {
		t.Error("the new log speaks of a loss")
	}
}

// After a downgrade, the collector cannot read the newer journal. It rebuilds it from the log files.
func TestStateOfNewerVersion(t *testing.T) { harness.EachDelivery(t, stateOfNewerVersion) }

func stateOfNewerVersion(t *testing.T, delivery string) {
	r := newRig(t, delivery, "app", "", "--stream-keep", "1h")
	w := r.worker("w1")
	r.log(w, 1000)
	r.restart(func() {
		testutil.WriteFile(r.t, filepath.Join(r.state(), "journal"), `{"format":"logbraid journal","version":1000}`+"\n")
	})
	r.log(w, 1000)
	r.finish(w)
}

// TestStateOfOlderVersion begins with the commands in the directory TEST_OLD_COMMANDS.
func TestStateOfOlderVersion(t *testing.T) {
	if os.Getenv("TEST_OLD_COMMANDS") == "" {
		t.Skip("TEST_OLD_COMMANDS names no directory with the commands of an older version")
	}
	harness.EachDelivery(t, stateOfOlderVersion)
}

func stateOfOlderVersion(t *testing.T, delivery string) {
	r := prepare(t, delivery, "app", "?rotate=200KiB", "--stream-keep", "1h")
	present := r.program
	r.program = filepath.Join(os.Getenv("TEST_OLD_COMMANDS"), "collector")
	r.start()
	w := r.worker("w1")
	r.log(w, 3000)
	r.restart(func() { r.program = present })
	r.log(w, 1000)
	r.finish(w)
}

// As with logrotate, a log file is renamed, compressed at once and deleted, without a signal to the collector. Nothing is
// lost, although the collector may be writing to the file at that moment.
func TestRotatedByAnotherProgram(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, rotatedByAnother)
}

func rotatedByAnother(t *testing.T, delivery string) {
	r := newRig(t, delivery, "app", "")
	w := r.worker("w1")
	log := r.logs[0]
	for n := range 20 {
		w.BeginLog(3000)
		harness.Until(t, "something in the log file", func() bool { return r.size() > 0 })
		renamed := fmt.Sprintf("%s.%d", log.Path, n)
		testutil.Must(r.t, os.Rename(log.Path, renamed))
		if out, err := exec.Command("gzip", renamed).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		log.Files = append(log.Files, renamed+".gz")
		w.WaitLogged()
	}
	r.log(w, 1)
	w.Finish()
	r.stop()
	log.Files = append(log.Files, log.Path)
	accepted, err := checker.ReadLedgers(r.ledgers)
	testutil.Must(r.t, err)
	report, err := checker.Check(accepted, log)
	testutil.Must(r.t, err)
	// Records written between the rename and gzip's last read may be in both files.
	if t.Log(report); report.Counts[checker.Lost] > 0 {
		t.Error(report.Err())
	}
}

// Between starts of an embedded master, its .logbraid is replaced by a backup, and later deleted. That directory also holds
// the server's stream and the workers' buffers.
func TestMasterStateRestoredOrDeleted(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, masterStateChanged)
}

func masterStateChanged(t *testing.T, delivery string) {
	r := &rig{t: t, dir: t.TempDir(), ledgers: t.TempDir()}
	start := func() {
		t.Helper()
		harness.Start(t, harness.Command{Env: []string{"JOB_LEDGERS=" + r.ledgers}, Args: []string{
			harness.Program(t, "embedded"), "--dir", r.dir, "--delivery", delivery, "--stream-keep", "1h", "-n", "2", "--", os.Args[0],
		}}).WaitOK()
	}
	start()
	backup := filepath.Join(t.TempDir(), "yesterday")
	r.copy(r.state(), backup)
	start()
	start()
	testutil.Must(r.t, os.RemoveAll(r.state()))
	r.copy(backup, r.state())
	start()
	testutil.Must(r.t, os.RemoveAll(r.state()))
	start()
	harness.Check(t, r.ledgers, checker.Destination{Path: filepath.Join(r.dir, "app.jsonl")}, checker.Destination{Path: filepath.Join(r.dir, "app.log"), Format: checker.Text})
}
