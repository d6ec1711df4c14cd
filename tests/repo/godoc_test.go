//go:build unix

package repo

import (
	"go/ast"
	"go/doc"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The Go reference is read outside the repository, where only a URL leads to the manual.
func TestGoReferenceLinksToTheManual(t *testing.T) {
	files, _ := filepath.Glob("../../pkg/*/*.go")
	reference := regexp.MustCompile(`(https://github.com/logbraid/logbraid/blob/main/)?(docs/[\w/-]+\.md)`)
	for _, name := range append(files, "../../doc.go") {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		testutil.Must(t, err)
		ast.FileExports(file)
		ast.Inspect(file, func(n ast.Node) bool {
			if c, ok := n.(*ast.Comment); ok {
				for _, m := range reference.FindAllStringSubmatch(c.Text, -1) {
					if _, err := os.Stat("../../" + m[2]); err != nil || m[1] == "" {
						t.Errorf("%s: %s is not a link to a page", name, m[0])
					}
				}
			}
			return true
		})
	}
}

// go doc sorts names alphabetically, deprecated ones included, so each package comment lists the main ones.
func TestPackageCommentsListKeyIdentifiers(t *testing.T) {
	dirs, _ := filepath.Glob("../../pkg/*")
	overview, err := os.ReadFile("../../doc.go")
	if err != nil {
		t.Error(err)
	}
	for _, dir := range dirs {
		if !strings.Contains(string(overview), "/pkg/"+filepath.Base(dir)+"]") {
			t.Errorf("the module's overview does not link %s", dir)
		}
		pkg := packageDoc(t, dir)
		if len(pkg.Types)+len(pkg.Funcs) == 1 {
			continue
		}
		blocks := pkg.Parser().Parse(pkg.Doc).Content
		first := slices.IndexFunc(blocks, func(b comment.Block) bool {
			_, list := b.(*comment.List)
			_, heading := b.(*comment.Heading)
			return list || heading
		})
		var list *comment.List
		if first >= 0 {
			list, _ = blocks[first].(*comment.List)
		}
		if list == nil {
			t.Errorf("%s: no list of names before the first heading", dir)
			continue
		}
		for _, item := range list.Items {
			for _, text := range item.Content[0].(*comment.Paragraph).Text {
				if plain, ok := text.(comment.Plain); ok && strings.Contains(string(plain), "[") {
					t.Errorf("%s: %q links to no name", dir, plain)
				}
			}
		}
	}
}

// Released manuals link to these headings on pkg.go.dev.
func TestPackageCommentsKeepLinkedHeadings(t *testing.T) {
	for name, heading := range map[string]string{"publisher": "How values are encoded", "embedded": "The relay process"} {
		if !strings.Contains(packageDoc(t, "../../pkg/"+name).Doc, "\n# "+heading+"\n") {
			t.Errorf("the comment of package %s has lost its heading %q", name, heading)
		}
	}
}

func packageDoc(t *testing.T, dir string) *doc.Package {
	t.Helper()
	names, _ := filepath.Glob(dir + "/*.go")
	set := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(set, name, nil, parser.ParseComments)
		testutil.Must(t, err)
		files = append(files, file)
	}
	pkg, err := doc.NewFromFiles(set, files, dir)
	testutil.Must(t, err)
	return pkg
}
