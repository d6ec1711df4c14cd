//go:build unix

package harness

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// ProgramsVariable is the environment variable that names a directory of prebuilt commands, which tests then run instead of
// building their own. Use it to confirm that a test fails with an older commit's commands, or to build once for many
// packages.
const ProgramsVariable = "TEST_COMMANDS"

// Program returns the path of a built command: "logbraid", "collector" or "embedded".
//
//	p := harness.Start(t, harness.Command{Args: []string{harness.Program(t, "embedded"), "-n", "4", "--", "./job"}})
//
// It takes the command from the directory in TEST_COMMANDS if that is set, and otherwise builds all three from this tree, once for
// each test process. All test processes build into one cache directory, where the second finds them up to date.
func Program(t testing.TB, name string) string {
	t.Helper()
	dir, err := programs()
	if err != nil {
		t.Fatalf("%v", err)
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("find the built command: %v", err)
	}
	return path
}

var programs = sync.OnceValues(func() (dir string, err error) {
	if dir := os.Getenv(ProgramsVariable); dir != "" {
		return filepath.Abs(dir)
	}
	root, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; !isModule(root); root = filepath.Dir(root) {
		if root == filepath.Dir(root) {
			return "", fmt.Errorf("build the commands: set %s, or run the test in its own tree", ProgramsVariable)
		}
	}
	if err := dependOnSources(root); err != nil {
		return "", fmt.Errorf("build the commands: %w", err)
	}
	cache, err := os.UserCacheDir()
	if err != nil { // no home directory
		cache = os.TempDir()
	}
	dir = filepath.Join(cache, fmt.Sprintf("logbraid-tests-%x", sha256.Sum256([]byte(root)))[:30])
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	// Even an up-to-date build takes half a second, so only the first package of a "go test" command runs it.
	builtFor, _ := os.ReadFile(lock.Name())
	current := goTestWorkDir()
	if current != "" && current == string(builtFor) {
		return dir, nil
	}
	before, _ := os.Stat(filepath.Join(dir, "logbraid"))
	// Use the same build settings as "go test", which has just compiled and cached nearly all of the commands' packages.
	if err := build(root, nil, dir+"/", "./cmd/logbraid", "./cmd/collector", "./cmd/embedded"); err != nil {
		return "", err
	}
	if after, _ := os.Stat(filepath.Join(dir, "logbraid")); !os.SameFile(before, after) { // else another run may be using them
		for _, name := range []string{"logbraid", "collector", "embedded"} {
			if err := testutil.CacheInHugePages(filepath.Join(dir, name)); err != nil {
				return "", err
			}
		}
	}
	return dir, os.WriteFile(lock.Name(), []byte(current), 0o644)
})

// goTestWorkDir returns the temporary directory of the "go test" command that runs this binary, or "".
func goTestWorkDir() string {
	return regexp.MustCompile(`.*/go-build\d+/`).FindString(os.Args[0])
}

func isModule(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "cmd", "embedded"))
	return err == nil
}

// dependOnSources stats each source file of the commands. "go test" tracks the files that a test accesses, and invalidates
// the cached result when one of them changes.
func dependOnSources(root string) error {
	for _, dir := range []string{"cmd", "internal", "pkg", "python"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			isSource := strings.HasSuffix(path, ".go") || strings.HasSuffix(path, ".py")
			if err == nil && isSource && !strings.HasSuffix(path, "_test.go") {
				_, err = os.Stat(path)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Build builds a main package into output, without cgo, so that the binary has no runtime dependencies.
func Build(output, pkg string) error { return build("", []string{"CGO_ENABLED=0"}, output, pkg) }

func build(dir string, env []string, output string, packages ...string) error {
	cmd := exec.Command("go", append([]string{"build", "-o", output}, packages...)...)
	cmd.Env, cmd.Dir = append(os.Environ(), env...), dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", strings.Join(packages, " "), err, out)
	}
	return nil
}
