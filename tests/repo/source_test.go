//go:build unix

package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A sourceFile is a parsed Go file of the product.
type sourceFile struct {
	*ast.File
	path      string // from the repository's root
	positions *token.FileSet
}

// productFiles parses the files of cmd, internal and pkg for every operating system, without tests.
func productFiles(t *testing.T) (files []sourceFile) {
	t.Helper()
	positions := token.NewFileSet()
	for _, top := range []string{"cmd", "internal", "pkg"} {
		err := filepath.WalkDir("../../"+top, func(name string, _ fs.DirEntry, err error) error {
			isSource := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
			if err != nil || !isSource || strings.Contains(name, "/testdata/") {
				return err
			}
			file, err := parser.ParseFile(positions, name, nil, parser.ParseComments|parser.SkipObjectResolution)
			files = append(files, sourceFile{file, strings.TrimPrefix(name, "../../"), positions})
			return err
		})
		testutil.Must(t, err)
	}
	if len(files) < 100 {
		t.Fatalf("found only %d source files", len(files))
	}
	return files
}
