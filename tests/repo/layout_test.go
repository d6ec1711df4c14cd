//go:build unix

package repo

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	fileMapRow = regexp.MustCompile(`(?m)^\t[\w*]+\.go\b`)
	// localFile matches a file name or glob without a directory.
	localFile = regexp.MustCompile(`(?:^|[\s(])([\w*]+\.go)\b`)
)

// A file map is a comment with indented rows that begin with file names. A package need not have one, but if it does,
// the comments of that file name every other source file, and none that is gone.
func TestFileListsInPackageCommentsAreComplete(t *testing.T) {
	files, maps := productFiles(t), 0
	for _, file := range files {
		var comments string
		for _, c := range file.Comments {
			comments += c.Text()
		}
		if len(fileMapRow.FindAllString(comments, 2)) < 2 {
			continue
		}
		maps++
		dir := filepath.Join("../..", path.Dir(file.path))
		named := []string{path.Base(file.path), "doc.go"}
		for _, m := range localFile.FindAllStringSubmatch(comments, -1) {
			matches, _ := filepath.Glob(filepath.Join(dir, m[1]))
			if len(matches) == 0 && m[1] != "nats.go" { // the client library
				t.Errorf("%s names %s, which does not exist", file.path, m[1])
			}
			for _, match := range matches {
				named = append(named, filepath.Base(match))
			}
		}
		for _, other := range files {
			if path.Dir(other.path) == path.Dir(file.path) && !slices.Contains(named, path.Base(other.path)) {
				t.Errorf("the file map in %s omits %s", file.path, path.Base(other.path))
			}
		}
	}
	if maps < 5 {
		t.Errorf("found only %d file maps", maps)
	}
}

func TestReadmeOfTestsNamesEveryFolder(t *testing.T) {
	page := testutil.ReadFile(t, "../README.md")
	for _, parent := range []string{"tests", "tests/lib"} {
		entries, err := os.ReadDir("../../" + parent)
		testutil.Must(t, err)
		for _, entry := range entries {
			if name := parent + "/" + entry.Name(); entry.IsDir() && !strings.Contains(page, "`"+name+"`") {
				t.Errorf("tests/README.md omits %s", name)
			}
		}
	}
}

// A file without the tag would break "go test ./...", and CI would not notice, because it sets the tag.
func TestSuitesHaveIntegrationTagInAllFilesOrNone(t *testing.T) {
	tag := regexp.MustCompile(`^//go:build integration\b`)
	_, section, _ := strings.Cut(testutil.ReadFile(t, "../README.md"), "## The tag `integration`")
	section, _, _ = strings.Cut(section, "\n## ")
	files, err := filepath.Glob("../*/*_test.go")
	testutil.Must(t, err)
	for _, file := range files {
		suite := "tests/" + filepath.Base(filepath.Dir(file))
		listed := strings.Contains(section, "`"+suite+"`")
		if tagged := tag.MatchString(testutil.ReadFile(t, file)); tagged != listed {
			t.Errorf("%s: has the tag integration: %v; tests/README.md lists its suite as tagged: %v", file, tagged, listed)
		}
	}
}
