//go:build unix

package repo

import (
	"go/ast"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recipeFiles are those to which CONTRIBUTING.md sends a contributor. Each has a comment with the steps of a change.
var recipeFiles = []string{
	"internal/config/handler/kinds.go",
	"internal/config/settings/doc.go",
	"internal/config/settings/table.go",
	"internal/handler/handlerurl/table.go",
}

var (
	recipePath = regexp.MustCompile(`[\w/]+\.go\b|\b(?:internal|pkg)/[\w/]+`)
	// recipeName matches what cannot be an English word: a qualified name, or one in mixed case.
	recipeName = regexp.MustCompile(`\b\w+\.\w+\b|\b[A-Z]?[a-z]+[A-Z]\w*`)
)

// declaredNames returns the names that the files declare: alone, as package.Name, and for a method as Type.Name.
func declaredNames(files []sourceFile) map[string]bool {
	declared := map[string]bool{}
	add := func(owner string, names ...*ast.Ident) {
		for _, name := range names {
			declared[name.Name] = true
			declared[owner+"."+name.Name] = true
		}
	}
	for _, file := range files {
		for node := range ast.Preorder(file.File) {
			switch node := node.(type) {
			case *ast.TypeSpec:
				add(file.Name.Name, node.Name)
			case *ast.ValueSpec:
				add(file.Name.Name, node.Names...)
			case *ast.Field:
				add("", node.Names...)
			case *ast.FuncDecl:
				add(ownerOf(node, file.Name.Name), node.Name)
			}
		}
	}
	return declared
}

// ownerOf returns the receiver's type of a method, and pkg for a function.
func ownerOf(function *ast.FuncDecl, pkg string) string {
	if function.Recv != nil {
		for node := range ast.Preorder(function.Recv.List[0].Type) {
			if name, ok := node.(*ast.Ident); ok {
				return name.Name
			}
		}
	}
	return pkg
}

// recipeIn returns the file's first comment that has a numbered list, or else its package comment.
func recipeIn(file sourceFile) string {
	for _, comment := range file.Comments {
		if text := comment.Text(); strings.Contains(text, "\n 1. ") {
			return text
		}
	}
	return file.Doc.Text()
}

func TestRecipesNameWhatExists(t *testing.T) {
	files := productFiles(t)
	declared := declaredNames(files)
	for _, recipe := range recipeFiles {
		i := slices.IndexFunc(files, func(file sourceFile) bool { return file.path == recipe })
		if i < 0 {
			t.Fatalf("there is no %s", recipe)
		}
		text := recipeIn(files[i])
		for _, name := range recipePath.FindAllString(text, -1) {
			matches := func(file sourceFile) bool {
				return path.Base(file.path) == name || strings.HasPrefix(file.path+"/", name+"/")
			}
			if !slices.ContainsFunc(files, matches) {
				t.Errorf("%s names %s, which is no file or folder of the product", recipe, name)
			}
		}
		names := recipeName.FindAllString(recipePath.ReplaceAllString(text, ""), -1)
		if len(names) == 0 {
			t.Errorf("%s has no recipe that names code", recipe)
		}
		for _, name := range names {
			isCode := name != "MiB" && path.Ext(name) != ".md"
			if isCode && !declared[name] {
				t.Errorf("%s names %s, which the product does not declare", recipe, name)
			}
		}
	}
}
