//go:build unix

package changes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func verdictOfDir(t *testing.T, dir string) string {
	t.Helper()
	r, err := verify.Check(t.Context(), []string{dir}, verify.Options{})
	testutil.Must(t, err)
	return r.Verdict.String()
}

// Braces in the log directory's own path are not placeholders.
func TestDirectoryWithBraces(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"x{y}", "{worker}"} {
		for file, handlers := range map[string][]string{"app.jsonl": nil, "etl.jsonl": {"json://DIR/{app}.jsonl"}} {
			s := newScenario(t, 1)
			s.dir, s.setup.handlers = filepath.Join(t.TempDir(), name), handlers
			s.start()
			s.work()
			s.closeWorkers()
			s.stop()
			if s.checkVerdict(); len(s.messages(filepath.Join(s.dir, file))) != s.logged {
				t.Error(s.jsonFiles())
			}
		}
	}
	if err := (collector.Config{Dir: "x{y}", Handlers: []string{"json://x{y}/{wroker}/app.jsonl"}}).Validate(); err == nil {
		t.Error("a misspelt placeholder is accepted")
	}
}

func TestVerifyCountsUndeliveredBuffers(t *testing.T) {
	t.Parallel()
	s := newScenario(t, 1)
	s.start()
	s.stop()
	nobody := natsserver.Start(t, nil).ClientURL()
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true},
		harness.PlainEnv(nobody, "w1", "LOGBRAID_BUFFER_DIR="+layout.StatePath(s.dir, layout.BufferDir)))
	w.Log(100)
	w.Kill()
	if got := verdictOfDir(t, s.dir); !strings.HasPrefix(got, "incomplete: 100 records not delivered yet") {
		t.Error(got)
	}
}

// A long-running collector deletes the files of workers that are gone, and the log stays complete.
func TestFilesOfOldWorkersExpire(t *testing.T) {
	t.Parallel()
	s := newScenario(t, 1)
	s.setup = scenarioSetup{handlers: []string{"json://DIR/{worker}.jsonl?rotate=4KiB&max_age=1d"}, expiring: true}
	for range 2 {
		s.start()
		s.work()
		s.closeWorkers()
		if s.checkVerdict(); len(s.messages(s.jsonFiles()...)) == 0 {
			t.Fatal("nothing was written")
		}
		for _, path := range s.jsonFiles() {
			testutil.Must(s, os.Chtimes(path, time.Time{}, time.Now().Add(-48*time.Hour)))
		}
		s.stop()
		if s.checkVerdict(); len(s.messages(s.jsonFiles()...)) > 0 {
			t.Error("still there:", s.jsonFiles())
		}
	}
}

func TestRealLogrotate(t *testing.T) {
	long.Costly(t)
	logrotate := needs.Program(t, "logrotate")
	t.Parallel()
	for _, options := range []string{"nocreate", "compress\ndelaycompress\nnocreate", "compress\ncreate", "copytruncate"} {
		s := newScenario(t, 1)
		s.expiring = true
		conf := filepath.Join(t.TempDir(), "conf")
		testutil.Must(s, os.WriteFile(conf, fmt.Appendf(nil, "%s/app.jsonl %[1]s/app.log {\nrotate 2\n%s\n}\n", s.dir, options), 0o600))
		for range 4 {
			s.start()
			s.work()
			s.closeWorkers()
			if !strings.HasSuffix(options, "nocreate") {
				s.stop() // these race with a writer
			}
			if out, err := exec.Command(logrotate, "--force", "--state", conf+".state", conf).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			s.stop()
			s.checkVerdict()
		}
		newest, _ := filepath.Glob(s.dir + "/app.jsonl.1*")
		testutil.Must(s, os.Remove(newest[0]))
		if got := verdictOfDir(t, s.dir); !strings.HasPrefix(got, "incomplete") {
			t.Error(options, got)
		}
	}
}

// The listings of docs/guides/operate.md that verify a log and accept a loss, with their output and exit codes.
func TestVerifyAsDocumented(t *testing.T) {
	t.Parallel()
	page, dir := listing.Read(t, "../../docs/guides/operate.md"), t.TempDir()
	path := filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")
	// How many records fit into a file depends on the host's name, and so do the table's column widths.
	varying := regexp.MustCompile(`\S+@\S+|\w{10}-\w{10}|\d\d+| +`)
	for _, step := range []struct {
		with string
		code int
	}{{"seq 4000", 0}, {"rm logs/app.jsonl.000005", 3}, {"verify --accept", 0}} {
		l := page.With(step.with)
		sh := exec.Command("sh", "-ec", l.Script())
		sh.Dir, sh.Env = dir, []string{"PATH=" + path, "HOME=" + dir}
		out, _ := sh.CombinedOutput()
		if sh.ProcessState.ExitCode() != step.code || !listing.Matches(varying.ReplaceAllString(l.Output(), "_"), varying.ReplaceAllString(string(out), "_")) {
			t.Errorf("%s%v:\n%s", l.Text, sh.ProcessState, out)
		}
	}

	// The acceptance is a record, and a later loss counts.
	sh := exec.Command("sh", "-ec", "logbraid logs --grep 'findings accepted'; rm logs/app.jsonl.000004; logbraid verify logs")
	sh.Dir, sh.Env = dir, []string{"PATH=" + path, "HOME=" + dir}
	out, _ := sh.CombinedOutput()
	const want = "...\n... findings accepted by=... reason=\"deleted by mistake\" ...\n...\nincomplete: ...; besides what was accepted by ...\n"
	if sh.ProcessState.ExitCode() != 3 || !listing.Matches(want, string(out)) {
		t.Errorf("%v:\n%s", sh.ProcessState, out)
	}
}
