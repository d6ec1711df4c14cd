//go:build integration && linux

package compose

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A service as the guide of version 0.7.0 had it: without the base service, and with the script as the first process.
// It is stopped while the server is away, and then killed.
func TestPythonService(t *testing.T) {
	p := newPythonProject(t)
	testutil.Must(t, os.CopyFS(p.dir, os.DirFS("testdata/without-base")))
	p.shell(tagCollector(t) + "cp -r python/logbraid pricer/; docker compose up --build --detach pricer")
	pricer, collector := p.containers("pricer")[0], p.containers("collector")[0]
	trials := func(text string) []string { return regexp.MustCompile(`trial \d+ priced`).FindAllString(text, -1) }
	log := func() string {
		out, err := execute("", nil, nil, "docker", "exec", collector, "logbraid", "logs", "--json")
		if !isPartial(err) {
			testutil.Must(t, err)
		}
		return out
	}
	printMore := func() {
		before := len(trials(p.containerLogs("pricer")))
		harness.Until(t, "twenty more trials", func() bool { return len(trials(p.containerLogs("pricer"))) >= before+20 })
	}
	stop := func() {
		docker(t, "stop", "--time", "120", pricer)
		if code := docker(t, "inspect", "--format", "{{.State.ExitCode}}", pricer); code != "0" {
			t.Fatalf("exit code %s:\n%s", code, p.containerLogs("pricer"))
		}
	}
	printMore()
	docker(t, "stop", p.containers("nats")[0])
	printMore()
	stop()
	first := trials(p.containerLogs("pricer"))
	if n := len(trials(log())); n >= len(first) {
		t.Fatalf("all %d records have arrived without a server", n)
	}

	docker(t, "start", p.containers("nats")[0], pricer)
	printMore()
	harness.Until(t, "the buffer of the first run", func() bool { return p.countEndedRuns() > 0 })
	stop()
	printed := slices.Sorted(slices.Values(trials(p.containerLogs("pricer"))))
	harness.Until(t, "every printed record, once", func() bool { return slices.Equal(slices.Sorted(slices.Values(trials(log()))), printed) })
	harness.Until(t, "a complete log", func() bool {
		_, err := execute("", nil, nil, "docker", "exec", collector, "logbraid", "verify")
		return err == nil
	})
	t.Logf("%d records printed and logged", len(printed))

	docker(t, "start", pricer)
	printMore()
	docker(t, "kill", pricer)
	docker(t, "start", pricer)
	harness.Until(t, "the log to admit the kill", func() bool { return strings.Contains(log(), "output may be missing") })
	if out, err := execute("", nil, nil, "docker", "exec", collector, "logbraid", "verify"); err == nil || !strings.Contains(out, "unknown") {
		t.Errorf("the verdict after the kill of the container: %v\n%s", err, out)
	}
}

// The guide's service has no .env. Its app is not the example's, and it dies of an exception that holds a masked secret.
func TestOwnPythonWorkerDiesWithoutALeak(t *testing.T) {
	p := newPythonProject(t)
	p.makeOwnRepository(strings.Replace(guide(t).With("build: pricer").Text, "unless-stopped", `"no"`, 1))
	p.write(map[string]string{"pricer/Dockerfile": guide(t).With("FROM python:").Text, "pricer/main.py": `import logging
import logbraid

class Mask(logging.Formatter):
    def format(self, record):
        return super().format(record).replace(SECRET, "***")

SECRET = "hunter" + "2000"
console = logging.StreamHandler()
console.setFormatter(Mask())
logging.getLogger().addHandler(console)
logbraid.setup_logging()
raise RuntimeError("login refused for " + SECRET)
`})
	p.shell(startOwnServices(t))
	p.awaitHealthy("collector", 1)
	harness.Until(t, "the end of the worker's run", func() bool { return p.countEndedRuns() > 0 })
	log, err := p.logbraid("logs", "--json")
	testutil.Must(t, err)
	exceptions := slices.DeleteFunc(strings.Split(log, "\n"), func(line string) bool { return !strings.Contains(line, "login refused for ***") })
	if len(exceptions) != 1 || !strings.Contains(exceptions[0], `"app":"pricer"`) || strings.Contains(log, "hunter2000") {
		t.Errorf("got the log\n%s\nwant the exception of the app pricer once, without the secret", log)
	}
}

// newPythonProject prepares a project for the newest Compose on this machine, with Python among the base images.
func newPythonProject(t *testing.T) *project {
	t.Helper()
	commands := needCompose(t)
	buildStubImages(t)
	buildPythonStub(t, strings.Fields(guide(t).With("FROM python:").Text)[1])
	return newProject(t, newest(commands))
}

// buildPythonStub makes an image of the system's Python under a name, unless that is on this machine. releaseImages removes it.
func buildPythonStub(t *testing.T, name string) {
	t.Helper()
	if exec.Command("docker", "image", "inspect", name).Run() == nil {
		return
	}
	const python = "/usr/bin/python3"
	out, err := exec.Command(python, "-c", "import sysconfig; print(sysconfig.get_path('stdlib'), end='')").Output()
	if err != nil {
		t.Skipf("the stand-in for %s needs %s: %v", name, python, err)
	}
	r := newRootFS(t)
	r.shell(busybox(t), "sh")
	r.env += ":/usr/bin"
	files, binaries := []string{python}, []string{python}
	r.check(filepath.WalkDir(string(out), func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"test", "site-packages", "__pycache__"}, d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular() && filepath.Ext(path) == ".so":
			binaries = append(binaries, path)
			files = append(files, path)
		case d.Type().IsRegular() && filepath.Ext(path) == ".py":
			files = append(files, path)
		}
		return nil
	}))
	libraries, err := exec.Command("ldd", binaries...).Output()
	r.check(err)
	for _, m := range regexp.MustCompile(`(/\S+) \(0x`).FindAllSubmatch(libraries, -1) {
		files = append(files, string(m[1]))
	}
	for _, file := range slices.Compact(slices.Sorted(slices.Values(files))) {
		r.copy(file, file[1:], 0o755)
	}
	r.load(name)
}
