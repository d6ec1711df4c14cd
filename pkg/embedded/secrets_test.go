//go:build unix

package embedded

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const relayedMode = "nested with a relay"

// A master passes marked secrets by every path that promises redaction, and ends. No file, alert or report may have one.
// By default each ending runs in one mode without a relay, and one with it. The reports, which are made from the files,
// are left out.
func TestSecretsReachNoFileOrReport(t *testing.T) {
	t.Parallel()
	seed := long.Or(1, rand.Uint64())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	var logbraid string
	if long.Thorough() {
		logbraid = testutil.Build(t, filepath.Join(t.TempDir(), "logbraid"), "../../cmd/logbraid")
	}
	modes := []string{"leader", "standby", "nested", "remote", relayedMode}
	for i, ending := range slices.Sorted(maps.Keys(secretEndings)) {
		for j, mode := range modes {
			job := secretJob{mode: mode, ending: ending, secret: randomPassword(random)}
			byDefault := j == i%(len(modes)-1) || mode == relayedMode && ending == "panic with an error"
			if !byDefault && !long.Thorough() {
				continue
			}
			t.Run(mode+"/"+ending, func(t *testing.T) {
				t.Parallel()
				root := t.TempDir()
				job.run(t, root)
				job.checkFiles(t, root)
				if logbraid != "" {
					job.checkReports(t, logbraid, root)
				}
			})
		}
	}
}

// randomPassword has characters that a URL or JSON escapes, and that break a URL if they are not escaped.
func randomPassword(random *rand.Rand) (password string) {
	for range 12 {
		password += testutil.OneOf(random, strings.Split(`aZ7@:/?#%&+$<é^=[]{|\'*`, "")...)
	}
	// A host after an @, or a second URL, would be read as the end of the password.
	return strings.NewReplacer("@", "@!", "://", ":!/").Replace(password)
}

type secretJob struct {
	mode   string
	ending string
	secret string
}

// run leaves the log, the buffers and the alerts below root.
func (j secretJob) run(t *testing.T, root string) {
	cfg := Config{Dir: filepath.Join(root, "logs"), App: "etl", FSync: "never", ConsoleErr: io.Discard}
	cfg.Alert = fmt.Sprintf("cat >> %q", filepath.Join(root, "alerts"))
	env := []string{hermetic.Env(t), "EMBEDDED_TEST_ROLE=secret master", "SECRET=" + j.secret, "LOGBRAID_APP=etl"}
	var other *Master // it has the log directory
	switch j.mode {
	case "leader": // without a console, Main itself prints the error
		env = append(env, "LOGBRAID_ALERT="+cfg.Alert, "LOGBRAID_FSYNC=never",
			"LOGBRAID_HANDLERS=json://logs/app.jsonl file://logs/app.log")
	case "standby":
		cfg.Share = true
		other = start(t, cfg)
		env = append(env, "LOGBRAID_SHARE=true")
	case "remote":
		cfg.Listen = "127.0.0.1:0"
		other = start(t, cfg)
		token := testutil.Value(other.JoinToken())
		env = append(env, "LOGBRAID_JOIN="+token, "LOGBRAID_DIR=unused", "LOGBRAID_BUFFER_DIR=buffers")
	default:
		other = start(t, cfg)
		env = append(env, other.WorkerEnv("inner")...)
	}

	runMaster := func(ending string) {
		cmd := testutil.Self(append(env, "ENDING="+ending)...)
		cmd.Dir = root
		if j.mode == relayedMode {
			relayed := other.Command(testutil.Context(t), "inner", cmd.Path)
			relayed.Dir = root
			relayed.Env = cmd.Env
			t.Log("the master has ended:", relayed.Run())
			return
		}
		output, err := cmd.CombinedOutput()
		t.Logf("the master has ended: %v\n%s", err, output)
		ours, _, _ := strings.Cut("\n"+string(output), "\npanic: ") // the rest is the runtime's
		checkNoSecret(t, "standard error", ours)
	}
	runMaster(j.ending)
	if secretEndings[j.ending].died {
		runMaster("")
	}
	if other != nil {
		testutil.Must(t, other.Close(testutil.Context(t)))
	}
}

// checkFiles also checks that the text around the secrets has arrived.
func (j secretJob) checkFiles(t *testing.T, root string) {
	testutil.Must(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, _ error) error {
		if entry.Type().IsRegular() {
			data, _ := os.ReadFile(path) // a relay may just have removed its file
			checkNoSecret(t, path, j.withoutExempt(string(data)))
		}
		return nil
	}))
	log := j.withoutExempt(testutil.ReadFile(t, filepath.Join(root, "logs", "app.jsonl")))
	for _, want := range []string{
		"mode *embedded." + strings.Fields(j.mode)[0], secretEndings[j.ending].want,
		redactedError("slog"), redactedError("start"), redactedError("cause"), redactedError("task"),
		"logrus postgres:", "log postgres:", "writer postgres:", "!ERROR: postgres:", "!PANIC: postgres:", "f.go:1",
		`invalid port \":xxxxx\" after host`, "a printed line",
	} {
		if !strings.Contains(log, want) {
			t.Errorf("want %q in the log, got:\n%s", want, log)
		}
	}
	if alerts := testutil.ReadFile(t, filepath.Join(root, "alerts")); !strings.Contains(alerts, "xxxxx") {
		t.Errorf("got the alerts %q, want a redacted URL in them", alerts)
	}
}

// withoutExempt hides panicSecret where the manual says that logbraid cannot.
func (j secretJob) withoutExempt(text string) string {
	if j.mode == relayedMode {
		return strings.ReplaceAll(text, panicSecret, "***")
	}
	return text
}

func (j secretJob) checkReports(t *testing.T, logbraid, root string) {
	for args, want := range map[string]string{
		"errors": "xxxxx", "errors --json": "xxxxx", "jobs": "embedded", "jobs --json": "embedded",
	} {
		cmd := exec.Command(logbraid, strings.Fields(args)...)
		cmd.Dir = root
		output, err := cmd.CombinedOutput()
		checkNoSecret(t, "logbraid "+args, j.withoutExempt(string(output)))
		if !strings.Contains(string(output), want) {
			t.Errorf("logbraid %s: got %q (%v), want %q in it", args, output, err, want)
		}
	}
}

func checkNoSecret(t *testing.T, where, text string) {
	t.Helper()
	if leaks := regexp.MustCompile(secretMark+`[a-z-]*`).FindAllString(text, -1); leaks != nil {
		t.Errorf("%s has the secrets %q, want none", where, leaks)
	}
}
