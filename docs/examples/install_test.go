//go:build unix

package examples

import (
	"archive/zip"
	"bytes"
	"cmp"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const module = "github.com/logbraid/logbraid"

const installPage = "../start/install.md"

// installLine returns the command of a page that begins with prefix, without its comment.
func installLine(t *testing.T, page, prefix string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	line := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(prefix) + `[^#\n]*`).Find(text)
	if line == nil {
		t.Fatalf("%s has no line that begins with %q (%v)", page, prefix, err)
	}
	return strings.TrimSpace(string(line))
}

// readmeLine returns an install command of the README, which the install page must have too.
func readmeLine(t *testing.T, prefix string) string {
	t.Helper()
	line := installLine(t, "../../README.md", prefix)
	if other := installLine(t, installPage, prefix); other != line {
		t.Errorf("the README installs with %q, the install page with %q", line, other)
	}
	return line
}

// sharedCacheFlags returns a GOFLAGS with -trimpath, so that copies of the source share the build cache. For the same reason
// the tests that use it do not run in parallel.
func sharedCacheFlags(t *testing.T) string {
	return "GOFLAGS=-trimpath " + shell(t, ".", nil, "go env GOFLAGS")
}

// With nothing published, the README's lines install the command, and let a module beside the clone build the README's programs.
func TestInstallFromClone(t *testing.T) {
	command, replace, tidy := readmeLine(t, "go install"), readmeLine(t, "go mod edit"), readmeLine(t, "go mod tidy")
	long.Full(t) // it compiles this module again
	needs.Program(t, "git")
	home := t.TempDir()
	clone, own := filepath.Join(home, "logbraid"), filepath.Join(home, "jobs")
	publish(t, clone, t.TempDir())
	for _, program := range programs {
		writeFile(t, filepath.Join(own, program, "main.go"), []byte(source(t, program)))
	}
	// Tidying needs the dependencies of the dependencies' tests too, so the configured proxy stays. Any lookup of this module fails.
	env := []string{"GOPRIVATE=" + module, "GOVCS=private:off", "GOWORK=off", "GOBIN=" + own, sharedCacheFlags(t)}
	shell(t, clone, env, command)
	shell(t, own, env, strings.Join([]string{"go mod init jobs", replace, tidy, "go build ./..."}, "\n"))
	if out := shell(t, own, nil, "./logbraid --version"); !strings.HasPrefix(out, "logbraid ") {
		t.Errorf("the installed command prints %q", out)
	}
}

// Without a clone, an empty module builds the README's programs, and the demo runs. The module comes from a git repository
// or a proxy in a directory, its dependencies from the module cache: nothing uses the network.
func TestInstallWithoutClone(t *testing.T) {
	line, command := installLine(t, installPage, "go get"), installLine(t, installPage, "go install "+module)
	long.Full(t) // it compiles every dependency again
	needs.Program(t, "git")
	repo, proxy := t.TempDir(), t.TempDir()
	publish(t, repo, filepath.Join(proxy, module, "@v"))
	cache := "file://" + shell(t, ".", nil, "go env GOMODCACHE") + "/cache/download"
	modules := t.TempDir()
	for name, env := range map[string][]string{
		"v0.1.0": {"GOPROXY=file://" + proxy + "," + cache, "GONOPROXY=none"},
		"v0.2.0": {"GOPROXY=" + cache, "GONOPROXY=" + module, "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + repo + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + module},
	} {
		dir := t.TempDir()
		for _, program := range programs {
			writeFile(t, filepath.Join(dir, program, "main.go"), []byte(source(t, program)))
		}
		env = append(env, "GOMODCACHE="+modules, sharedCacheFlags(t)+" -modcacherw -buildvcs=false", "GOSUMDB=off", "GOWORK=off", "GIT_ALLOW_PROTOCOL=file")
		out := shell(t, dir, env, "go mod init jobs && "+line+" && go build ./... && go list -m "+module)
		if !strings.HasSuffix(out, name) {
			t.Errorf("want version %s:\n%s", name, out)
		}
		out = shell(t, dir, append(env, "GOBIN="+dir, "LOGBRAID_CLOSE_TIMEOUT=5m"), command+" && ./logbraid --version && ./logbraid demo --trials 12")
		if !strings.Contains(out, "logbraid "+name) || !strings.Contains(out, "each once and in order") {
			t.Errorf("the demo of version %s:\n%s", name, out)
		}
	}
}

// Each pip listing of the install page runs offline; the git URL leads to a local repository.
func TestPipInstallInstructions(t *testing.T) {
	var script string
	for _, b := range listing.Read(t, installPage).All() {
		if strings.HasPrefix(b.Text, "pip ") {
			script += b.Text
		}
		if strings.HasPrefix(b.Text, "pip install") {
			script += "venv/bin/logbraid --version; python -c 'import logbraid'; pip uninstall --yes logbraid\n"
		}
	}
	readmeLine(t, "pip install")
	long.Full(t) // it links the command three times
	needs.Program(t, "git")
	if exec.Command("python3", "-c", "import ensurepip").Run() != nil {
		t.Skip("needs python3 with venv")
	}
	clone := t.TempDir()
	publish(t, clone, t.TempDir())
	out := shell(t, clone, []string{"PIP_NO_INDEX=1", "PIP_NO_CACHE_DIR=1", "GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + clone + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + module, sharedCacheFlags(t)},
		"python3 -m venv venv; . venv/bin/activate\n"+script)
	if n := strings.Count(out, "Successfully installed logbraid"); n != 3 {
		t.Errorf("%d installations, want one each from the clone, the wheel and git:\n%s", n, out)
	}
}

// publish releases this tree's library as v0.1.0 in a module proxy's directory, and as v0.2.0 in a git repository.
func publish(t *testing.T, repo, versions string) {
	t.Helper()
	var archive bytes.Buffer
	zipped, tree := zip.NewWriter(&archive), os.DirFS("../..")
	add := func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := fs.ReadFile(tree, path)
		if err != nil {
			return err
		}
		writeFile(t, filepath.Join(repo, path), text)
		if path == "go.mod" {
			writeFile(t, filepath.Join(versions, "v0.1.0.mod"), text)
		}
		w, err := zipped.Create(module + "@v0.1.0/" + path)
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	}
	for _, top := range []string{"go.mod", "go.sum", "cmd", "deploy/release", "internal", "pkg", "python", "tests/lib"} {
		testutil.Must(t, fs.WalkDir(tree, top, add))
	}
	testutil.Must(t, zipped.Close())
	writeFile(t, filepath.Join(versions, "v0.1.0.zip"), archive.Bytes())
	writeFile(t, filepath.Join(versions, "v0.1.0.info"), []byte(`{"Version":"v0.1.0"}`))
	writeFile(t, filepath.Join(versions, "list"), []byte("v0.1.0\n"))
	shell(t, repo, []string{"GIT_CONFIG_GLOBAL=/dev/null"}, "git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm release && git tag v0.2.0")
}

func writeFile(t *testing.T, path string, text []byte) {
	t.Helper()
	testutil.Must(t, cmp.Or(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o644)))
}

func shell(t *testing.T, dir string, env []string, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}
