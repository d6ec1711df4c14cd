package mutants

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// An edit changes a function's source. It says where: nothing found is an error.
type edit func(f *function)

// A function is the source of one, and what is to be put in place of parts of it.
type function struct {
	ast     *ast.FuncDecl
	source  []byte // of its file
	offset  func(token.Pos) int
	changes []change
	err     error
}

type change struct {
	from, to int
	text     string
}

func (f *function) text(n ast.Node) string {
	return string(f.source[f.offset(n.Pos()):f.offset(n.End())])
}

func (f *function) replace(n ast.Node, text string) {
	f.changes = append(f.changes, change{f.offset(n.Pos()), f.offset(n.End()), text})
}

// prepend inserts statements at the beginning of the function. Those behind them stay, so that everything that is declared is used:
// "if true { return nil }" leaves the whole function out.
func prepend(statements string) edit {
	return func(f *function) {
		at := f.offset(f.ast.Body.Lbrace) + 1
		f.changes = append(f.changes, change{at, at, " " + statements + ";"})
	}
}

// skip leaves out each call of a name. Where its result is used, that is a nil error.
func skip(name string) edit {
	return func(f *function) {
		alone := map[ast.Node]bool{} // calls that are statements
		f.each(name, func(n ast.Node) bool {
			if s, ok := n.(*ast.ExprStmt); ok {
				alone[s.X] = true
			}
			call, ok := n.(*ast.CallExpr)
			if !ok || calleeName(call) != name {
				return false
			}
			if alone[call] {
				f.replace(call, "if false { "+f.text(call)+" }")
			} else {
				f.replace(call, "func() error { if true { return nil }; return "+f.text(call)+" }()")
			}
			return true
		})
	}
}

func calleeName(call *ast.CallExpr) string {
	switch fun := call.Fun.(type) {
	case *ast.Ident:
		return fun.Name
	case *ast.SelectorExpr:
		return fun.Sel.Name
	}
	return ""
}

// forceFalse makes each condition of an if or case false in which a name stands.
func forceFalse(name string) edit {
	return func(f *function) {
		f.each(name, func(n ast.Node) bool {
			var conditions []ast.Expr
			switch s := n.(type) {
			case *ast.IfStmt:
				conditions = []ast.Expr{s.Cond}
			case *ast.CaseClause:
				conditions = s.List
			}
			changed := false
			for _, c := range conditions {
				if mentions(c, name) {
					f.replace(c, "false && ("+f.text(c)+")")
					changed = true
				}
			}
			return changed
		})
	}
}

// add adds a number to what a field or variable is set to, by an assignment or in a literal.
func add(name string, n int) edit {
	return func(f *function) {
		f.each(name, func(node ast.Node) bool {
			var value ast.Expr
			switch s := node.(type) {
			case *ast.IncDecStmt:
				if lastName(s.X) == name {
					op := "+="
					if n < 0 {
						op = "-="
					}
					f.replace(s, fmt.Sprintf("%s; %s %s %d", f.text(s), f.text(s.X), op, max(n, -n)))
					return true
				}
			case *ast.KeyValueExpr:
				if mentions(s.Key, name) {
					value = s.Value
				}
			case *ast.AssignStmt:
				if i := slices.IndexFunc(s.Lhs, func(e ast.Expr) bool { return lastName(e) == name }); i >= 0 && len(s.Lhs) == len(s.Rhs) {
					value = s.Rhs[i]
				}
			}
			if value == nil {
				return false
			}
			f.replace(value, fmt.Sprintf("(%s) + (%d)", f.text(value), n))
			return true
		})
	}
}

func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

func mentions(in ast.Node, name string) (found bool) {
	ast.Inspect(in, func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		found = found || ok && id.Name == name
		return !found
	})
	return found
}

// each goes through the function. do reports whether it has changed a node, whose inside is then left alone.
func (f *function) each(name string, do func(n ast.Node) bool) {
	before := len(f.changes)
	ast.Inspect(f.ast.Body, func(n ast.Node) bool { return n == nil || !do(n) })
	if len(f.changes) == before {
		f.err = fmt.Errorf("%s has nothing of this kind with %q any more", f.ast.Name.Name, name)
	}
}

// mutate applies an edit to a function, "name" or "Type.name", of a package, and returns the file that it is in and its new text.
func mutate(dir, name string, do edit) (path string, text []byte, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return "", nil, err
	}
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return "", nil, err
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
		if err != nil {
			return "", nil, err
		}
		for _, d := range file.Decls {
			decl, ok := d.(*ast.FuncDecl)
			if !ok || fullName(decl) != name {
				continue
			}
			f := &function{ast: decl, source: source, offset: func(p token.Pos) int { return set.Position(p).Offset }}
			do(f)
			return path, f.editedSource(), f.err
		}
	}
	return "", nil, fmt.Errorf("%s has no function %s any more", dir, name)
}

func fullName(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return d.Name.Name
	}
	t := d.Recv.List[0].Type
	if star, ok := t.(*ast.StarExpr); ok {
		t = star.X
	}
	return lastName(t) + "." + d.Name.Name
}

func (f *function) editedSource() []byte {
	text := slices.Clone(f.source)
	slices.SortFunc(f.changes, func(a, b change) int { return cmp.Compare(b.from, a.from) }) // from the end, so that places stay
	for _, c := range f.changes {
		text = slices.Concat(text[:c.from], []byte(c.text), text[c.to:])
	}
	return text
}

// overlay writes what "go build -overlay" needs to compile each text in place of the file at its path.
func overlay(dir string, files map[string][]byte) (string, error) {
	replace := map[string]string{}
	for path, text := range files {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		if err := os.WriteFile(replace[path], text, 0o600); err != nil {
			return "", err
		}
	}
	list := filepath.Join(dir, "overlay.json")
	b, _ := json.Marshal(map[string]any{"Replace": replace})
	return list, os.WriteFile(list, b, 0o600)
}
