//go:build unix

package repo

import (
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func goCommand(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Stderr = "../..", os.Stderr
	out, err := cmd.Output()
	testutil.Must(t, err)
	return string(out)
}

// linkedByExamples returns the packages that the godoc examples of pkg link.
func linkedByExamples(t *testing.T, pkg string) (linked []string) {
	t.Helper()
	pattern := filepath.Join("../..", strings.TrimPrefix(pkg, ours), "example*_test.go")
	for _, path := range testutil.Value(filepath.Glob(pattern)) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		testutil.Must(t, err)
		for _, spec := range file.Imports {
			imported := testutil.Value(strconv.Unquote(spec.Path.Value))
			linked = append(append(linked, imported), packages()[imported].Deps...)
		}
	}
	return linked
}

// If a package has tests inside it, and its external tests import a package above it, Go compiles all packages between the two
// again. Such a test belongs in the upper package, or in a suite under tests/.
func TestNoTestCompilesAPackageAgain(t *testing.T) {
	variants := goCommand(t, "list", "-tags", "integration", "-test", "-deps", "-f", "{{with .ForTest}}{{.}} {{$.ImportPath}}{{end}}", "./...")
	if variants == "" {
		t.Fatal("go list names no package that is compiled for a test")
	}
	for line := range strings.Lines(variants) {
		words := strings.Fields(line)
		tested, compiled := words[0], words[1]
		isTestedItself := strings.TrimSuffix(compiled, "_test") == tested
		if !isTestedItself && !slices.Contains(linkedByExamples(t, tested), compiled) {
			t.Errorf("the tests of %s make Go compile %s again", tested, compiled)
		}
	}
}

// Go compiles the methods of a generic type in each package that can reach the type, also through private fields.
func TestUserOfMasterCompilesNoServerCode(t *testing.T) {
	long.Costly(t)
	archive := strings.TrimSpace(goCommand(t, "list", "-export", "-f", "{{.Export}}", "./docs/examples/master"))
	symbols := goCommand(t, "tool", "nm", archive)
	if !strings.Contains(symbols, " T main.run") {
		t.Fatalf("the example's archive has no function main.run:\n%s", symbols)
	}
	for line := range strings.Lines(symbols) {
		if strings.Contains(line, " T github.com/nats-io/nats-server/") {
			t.Fatalf("a program that uses embedded.Master compiles code of nats-server: %s", line)
		}
	}
}
