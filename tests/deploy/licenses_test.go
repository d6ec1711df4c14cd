//go:build integration && linux

package deploy

import (
	"archive/zip"
	"debug/buildinfo"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func buildLicenses(t *testing.T) string {
	t.Helper()
	long.Costly(t)
	tool := filepath.Join(t.TempDir(), "licenses")
	testutil.Must(t, harness.Build(tool, "../../deploy/release/licenses"))
	return tool
}

// The linker's own list of modules is the reference.
func TestReleaseWheelHasTheLicenceOfEachLinkedModule(t *testing.T) {
	need(t, "python3")
	tool, dir := buildLicenses(t), t.TempDir()
	file, program := filepath.Join(dir, "licenses"), harness.Program(t, "logbraid")
	if out, err := exec.Command(tool, "-o", file, "../../cmd/logbraid").CombinedOutput(); err != nil {
		t.Fatalf("collect licences: %v\n%s", err, out)
	}
	name := run(t, "python3", "../../python/build_wheel.py", program, "linux", "amd64", "1.2.3", dir, file)
	wheel, err := zip.OpenReader(filepath.Join(dir, strings.TrimSpace(name)))
	testutil.Must(t, err)
	defer wheel.Close()
	text, err := fs.ReadFile(wheel, "logbraid-1.2.3.dist-info/THIRD_PARTY_LICENSES")
	testutil.Must(t, err)

	info, err := buildinfo.ReadFile(program)
	testutil.Must(t, err)
	wanted := []string{": NOTICE =", "= github.com/klauspost/compress/s2 ", "Permission is hereby granted"}
	for _, module := range info.Deps {
		wanted = append(wanted, "= "+module.Path+" "+module.Version+": ")
	}
	for _, want := range wanted {
		if !strings.Contains(string(text), want) {
			t.Errorf("got %d bytes of licences without %q", len(text), want)
		}
	}
}

func TestModuleWithoutALicenceFailsTheBuildThatLinksIt(t *testing.T) {
	tool, dir := buildLicenses(t), t.TempDir()
	testutil.Must(t, os.Mkdir(filepath.Join(dir, "bare"), 0o755))
	for name, text := range map[string]string{
		"go.mod":          "module app\ngo 1.27\nrequire example.com/bare v1.0.0\nreplace example.com/bare => ./bare\n",
		"LICENSE":         "of the app alone",
		"main.go":         "package main",
		"main_windows.go": `package main; import _ "example.com/bare"`,
		"bare/go.mod":     "module example.com/bare",
		"bare/license.go": "package bare",
	} {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	for platforms, want := range map[string]string{
		"linux/amd64":               "",
		"linux/amd64,windows/arm64": "example.com/bare has no licence file",
	} {
		collect := exec.Command(tool, "-platforms", platforms, ".")
		collect.Dir = dir
		out, err := collect.CombinedOutput()
		if (err == nil) != (want == "") || !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v and %q, want the error %q", platforms, err, out, want)
		}
	}
}
