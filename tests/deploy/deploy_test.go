//go:build integration && linux

// Package deploy tests the files of the directory deploy with the tools that they are for.
package deploy

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

func need(t *testing.T, tool string) {
	t.Helper()
	if _, err := exec.LookPath(tool); err != nil {
		t.Skipf("needs %s, which .ci/run installs", tool)
	}
}

// run is a tool's output.
func run(t *testing.T, tool string, args ...string) string {
	t.Helper()
	c := exec.Command(tool, args...)
	c.Env = append(os.Environ(), "HOME="+t.TempDir())
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", tool, args, err, out)
	}
	return string(out)
}

// adaptFile is a file of the directory deploy with other paths.
func adaptFile(t *testing.T, path string, change ...string) string {
	t.Helper()
	text := testutil.ReadFile(t, filepath.Join("../../deploy", path))
	for i := 0; i < len(change); i += 2 {
		if !strings.Contains(text, change[i]) {
			t.Fatalf("%s has no %q", path, change[i])
		}
	}
	adapted := filepath.Join(t.TempDir(), filepath.Base(path))
	testutil.Must(t, os.WriteFile(adapted, []byte(strings.NewReplacer(change...).Replace(text)), 0o644))
	return adapted
}

func TestSystemdUnit(t *testing.T) {
	t.Parallel()
	need(t, "systemd-analyze")
	unit := adaptFile(t, "systemd/logbraid-collector.service", "/usr/local/bin/collector", harness.Program(t, "collector"))
	if out := run(t, "systemd-analyze", "verify", unit); out != "" {
		t.Error(out)
	}
	run(t, "systemd-analyze", "security", "--offline=true", "--threshold=20", unit) // fails above 2.0
}

func TestSystemdUnitRotates(t *testing.T) {
	dir := t.TempDir()
	text, _ := os.ReadFile(adaptFile(t, "systemd/logbraid-collector.service", "/var/log/logbraid", strings.ReplaceAll(dir, " ", "%20"), "\\\n", " "))
	_, value, _ := strings.Cut(string(text), `Environment="LOGBRAID_HANDLERS=`)
	value, _, _ = strings.Cut(value, `"`)
	handlers := strings.Fields(value)
	if err := (collector.Config{Dir: dir, Handlers: handlers}).Validate(); err != nil || len(handlers) == 0 {
		t.Fatal(handlers, err)
	}
	for _, url := range handlers {
		if h, _ := handlerurl.Parse(url); h.WritesFiles() && (h.FileOptions.RotateSize == 0 || !h.FileOptions.HasRetention()) {
			t.Error(url, "grows without bound")
		}
	}
}

// Unless the values name an image, the chart runs the server of its own version.
func TestHelmValuesUseTheDockerfilesNATSServer(t *testing.T) {
	image := regexp.MustCompile(`(?m)^FROM nats:(\S+)`).FindStringSubmatch(testutil.ReadFile(t, "../../Dockerfile"))
	if image == nil {
		t.Fatal("the Dockerfile has no stage that builds from nats")
	}
	want := "\ncontainer:\n  image: {tag: " + image[1] + "}"
	if !strings.Contains(testutil.ReadFile(t, "../../deploy/kubernetes/nats-values.yaml"), want) {
		t.Errorf("nats-values.yaml lacks the Dockerfile's version:%s", want)
	}
}

// A backlog fills the collector's queue of 256 MiB. The pod needs room beyond that, and Go must collect before the kernel kills.
func TestKubernetesCollectorHasMemoryForABacklog(t *testing.T) {
	text, _ := os.ReadFile(adaptFile(t, "kubernetes/collector.yaml"))
	mebibytes := func(before string) (n int) {
		if m := regexp.MustCompile(before + `(\d+)Mi`).FindSubmatch(text); m != nil {
			n, _ = strconv.Atoi(string(m[1]))
		}
		return n
	}
	const queue, margin = 256, 64
	if strings.Contains(string(text), "GOMEMLIMIT") {
		t.Error("GOMEMLIMIT is set, so the collector would not follow a changed memory limit")
	}
	limit := mebibytes(`limits: \{memory: `)
	heap := limit * 4 / 5 // the collector's own target
	if heap < queue+margin || limit < heap+margin {
		t.Errorf("a queue of %d MiB, a heap of %d MiB, a memory limit of %d MiB: want %d MiB from each to the next", queue, heap, limit, margin)
	}
}

// Rotated by logrotate, under load, the log is complete, and "collector logs" reads it in order.
func TestLogrotate(t *testing.T) {
	t.Parallel()
	need(t, "logrotate")
	r := harness.Embedded(t, harness.MasterSpec{})
	state := filepath.Join(t.TempDir(), "state")
	config := adaptFile(t, "logrotate/logbraid", "/var/log/logbraid", r.Dir, "su logbraid logbraid", "")
	w := r.Worker("w1", harness.SteadyLoad)
	for range 3 {
		harness.Until(t, "logrotate to rotate", func() bool { // which it refuses to do twice in one second
			return exec.Command("logrotate", "--force", "--state", state, config).Run() == nil
		})
		w.Log(1000)
	}
	if rotated, _ := filepath.Glob(r.Logs[0].Path + ".*"); len(rotated) != 3 {
		t.Errorf("rotated to %q", rotated)
	}
	r.Finish(w)
	r.Check()
	lines := strings.Split(run(t, harness.Program(t, "collector"), "logs", "--json", "--dir", r.Dir), "\n")
	if !slices.ContainsFunc(lines, func(l string) bool { return strings.HasSuffix(l, `"seq":1}`) && strings.Contains(l, `"worker":"w1"`) }) {
		t.Errorf("collector logs does not show the first record, of %d", len(lines))
	}
}

func TestLnavFormat(t *testing.T) {
	need(t, "lnav")
	home := t.TempDir()
	formats := filepath.Join(home, "formats", "logbraid")
	testutil.Must(t, errors.Join(os.MkdirAll(formats, 0o755), os.Rename(adaptFile(t, "lnav/logbraid.json"), filepath.Join(formats, "logbraid.json"))))
	log := filepath.Join(home, "app.jsonl")
	if err := os.WriteFile(log, []byte(`{"time":"2026-11-21T10:00:00.1Z","level":"warn","logger":"etl","msg":"no such row","row":7,"app":"etl","worker":"w3","run":"4fK9","seq":1}
{"time":"2026-11-21T10:00:00.2Z","level":"fatal","msg":"out of memory","app":"etl","worker":"w4","run":"5fK9","seq":1}
`), 0o644); err != nil {
		t.Fatal(err)
	}
	query := ";select log_level, worker, log_body from logbraid"
	out := strings.Join(strings.Fields(run(t, "lnav", "-I", home, "-n", "-c", query, log)), " ")
	if want := "warning w3 no such row critical w4 out of memory"; !strings.HasSuffix(out, want) {
		t.Errorf("lnav shows %q, not %q", out, want)
	}
}
