//go:build unix

package repo

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Every test that the README or the evidence page cites must exist.
func TestDocsCiteOnlyExistingTests(t *testing.T) {
	root := filepath.Join("..", "..")
	declared := regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w+)\(`)
	exist := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range declared.FindAllSubmatch(text, -1) {
			exist[string(m[1])] = true
		}
		return err
	})
	testutil.Must(t, err)
	named := regexp.MustCompile(`\b((?:Test|Fuzz)[A-Z0-9]\w*)`)
	for _, page := range []string{"README.md", "docs/adr/evidence.md", "tests/faults/doc_test.go"} {
		text, err := os.ReadFile(filepath.Join(root, page))
		testutil.Must(t, err)
		all := named.FindAllSubmatch(text, -1)
		if len(all) < 10 && page != "README.md" {
			t.Errorf("%s names only %d tests", page, len(all))
		}
		for _, m := range all {
			if name := string(m[1]); !exist[name] {
				t.Errorf("%s: there is no test %s", page, name)
			}
		}
	}
}

// Each test that a page for contributors selects by name exists in its package: "go test -run" passes when nothing matches.
func TestContributingSelectsTestsThatExist(t *testing.T) {
	root := filepath.Join("..", "..")
	var page string
	for _, name := range []string{"CONTRIBUTING.md", "tests/README.md", "docs/internals/releasing.md"} {
		page += testutil.ReadFile(t, filepath.Join(root, name))
	}
	commands := regexp.MustCompile(`go test [^\n]*?(\./[\w/]+) -run '?([\w\\|]+)`).FindAllStringSubmatch(page, -1)
	if len(commands) < 5 {
		t.Fatalf("got %d commands, want at least 5", len(commands))
	}
	for _, command := range commands {
		var source []byte
		files, _ := filepath.Glob(filepath.Join(root, command[1], "*_test.go"))
		for _, file := range files {
			text, err := os.ReadFile(file)
			testutil.Must(t, err)
			source = append(source, text...)
		}
		for name := range strings.SplitSeq(command[2], `\|`) {
			if !regexp.MustCompile(`(?m)^func Test\w*` + strings.TrimPrefix(name, "Test")).Match(source) {
				t.Errorf("%s has no test that matches %s", command[1], name)
			}
		}
	}
}

// The first example in CONTRIBUTING.md must match kill_test.go, so that it is run.
func TestContributingExampleMatchesTest(t *testing.T) {
	page := testutil.ReadFile(t, filepath.Join("..", "..", "CONTRIBUTING.md"))
	_, example, _ := strings.Cut(page, "```go\n")
	example, _, _ = strings.Cut(example, "```")
	if source, err := os.ReadFile("../faults/kill_test.go"); err != nil || example == "" || !strings.Contains(string(source), example) {
		t.Errorf("kill_test.go does not have the first example of CONTRIBUTING.md: %v\n%s", err, example)
	}
}
