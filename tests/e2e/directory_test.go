//go:build unix

package e2e

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A terminal runs shell lines in a home directory of its own, with our commands in PATH.
type terminal struct {
	t    *testing.T
	home string
	bin  string
	user *syscall.Credential // nil: the test's
}

func newTerminal(t *testing.T) *terminal {
	t.Parallel()
	return &terminal{t: t, home: t.TempDir(), bin: filepath.Dir(harness.Program(t, "embedded"))}
}

// run returns stdout and stderr together, and fails the test unless the exit code is 0.
func (s *terminal) run(line string) string {
	s.t.Helper()
	cmd := exec.Command("sh", "-ec", line)
	cmd.Dir, cmd.SysProcAttr = s.home, &syscall.SysProcAttr{Credential: s.user}
	cmd.Env = []string{
		hermetic.Env(s.t), hermetic.LastingDisks,
		"HOME=" + s.home, "PATH=" + s.bin + ":" + os.Getenv("PATH"), "LOGBRAID_CLOSE_TIMEOUT=2m",
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

func otlpReceiver(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	t.Cleanup(server.Close)
	return strings.Replace(server.URL, "http://", "otlp://", 1)
}

func TestJobRunAsRootKeepsFileOwner(t *testing.T) {
	long.Costly(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const user = 12345
	s := newTerminal(t)
	s.run(`chmod 755 ..; mkdir bin logs; cp "$(command -v embedded)" "$(command -v collector)" bin; chmod -R a+rx .; chown 12345:12345 logs`)
	s.bin = filepath.Join(s.home, "bin")
	job := `embedded --listen 127.0.0.1:0 --http 0 --handler 'json://logs/app.jsonl?rotate=64KiB&compress=gzip' ` +
		`--handler 'json://logs/by/{worker}.jsonl' --handler ` + otlpReceiver(t) + ` -- seq 1000`
	for i, who := range []*syscall.Credential{nil, {Uid: user, Gid: user}, nil, {Uid: user, Gid: user}} {
		s.user = who
		s.run("LOGBRAID_DELIVERY=" + []string{"direct", "stream"}[i/2] + " " + job)
		err := filepath.WalkDir(filepath.Join(s.home, "logs"), func(path string, _ fs.DirEntry, err error) error {
			var st syscall.Stat_t
			if err = errors.Join(err, syscall.Lstat(path, &st)); err == nil && st.Uid != user {
				t.Errorf("%s belongs to user %d", path, st.Uid)
			}
			return err
		})
		testutil.Must(t, err)
	}
	if out := s.run(`collector verify logs >/dev/null; collector logs --json --logger stdout | wc -l`); strings.TrimSpace(out) != "4000" {
		t.Errorf("the log has %s of 4000 lines", out)
	}
}

func TestEveryCommandReadsTheDirectorySettingAlike(t *testing.T) {
	long.Costly(t)
	s := newTerminal(t)
	s.run(`embedded --dir a -- echo ERROR one`)
	for _, command := range []string{"logs", "errors", "query count", "fields", "jobs", "verify"} {
		want := s.run("collector " + command + ` --dir "$HOME/a"`)
		for _, line := range []string{"collector % --dir=~/a", "LOGBRAID_DIR='~/a' collector %", `collector % -d "$HOME/a"`, `LOGBRAID_DIR='"~/a"' collector %`} {
			got := s.run(strings.Replace(line, "%", command, 1))
			if command != "errors" && got != want || command == "errors" && !strings.Contains(got, "one") { // that one says how long ago
				t.Errorf("%s, %s:\n%s\nwant\n%s", command, line, got, want)
			}
		}
	}
}

func TestPrintingAnotherLogAddsNoJob(t *testing.T) {
	s := newTerminal(t)
	s.run(`embedded --dir a -- seq 5; embedded --dir b -- sh -c 'echo ERROR early failure; cat a/app.jsonl'`)
	var jobs []struct{ Errors int }
	if err := json.Unmarshal([]byte(s.run(`collector jobs --dir b --json`)), &jobs); err != nil || len(jobs) != 1 || jobs[0].Errors != 1 {
		t.Errorf("jobs: %+v, %v; want one, with the error", jobs, err)
	}
}

func TestDeletedFilesWarnOnlyIfNotExported(t *testing.T) {
	long.Costly(t)
	s := newTerminal(t)
	const missed = "deleted before another system had them"
	job := `embedded --handler ` + otlpReceiver(t) + ` -- seq 100 2>&1 || true; cat logs/app.jsonl`
	s.run(job)
	if out := s.run(`rm logs/*; ` + job); strings.Contains(out, missed) {
		t.Errorf("the receiver had all:\n%s", out)
	}
	if out := s.run(`embedded -- seq 3 || true; rm logs/*; ` + job); !strings.Contains(out, missed) {
		t.Errorf("three records were never exported:\n%s", out)
	}
}

func TestZeroedReaderNameFileIsTolerated(t *testing.T) {
	s := newTerminal(t)
	out := s.run(`embedded --delivery stream -- true; head -c 14 /dev/zero >logs/.logbraid/mark
		embedded --delivery stream -- echo second; collector verify logs; collector logs --grep second`)
	if !strings.Contains(out, "second") {
		t.Errorf("the second job is not in the log:\n%s", out)
	}
}
