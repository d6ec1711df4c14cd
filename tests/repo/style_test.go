//go:build unix

package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	hiddenChange  = "put this statement on its own line; only a := declaration belongs in an if or switch"
	longCondition = "this condition has three or more && and ||; give it, or its parts, a name"
)

// checkConditions reports each statement that hides in the head of an if or switch, and each long condition.
func checkConditions(root ast.Node, report func(at token.Pos, problem string)) {
	checkInit := func(init ast.Stmt) {
		assignment, _ := init.(*ast.AssignStmt)
		declares := assignment != nil && assignment.Tok == token.DEFINE
		if init != nil && !declares {
			report(init.Pos(), hiddenChange)
		}
	}
	checkLength := func(conditions ...ast.Expr) {
		for _, condition := range conditions {
			if condition != nil && logicalOperators(condition) >= 3 {
				report(condition.Pos(), longCondition)
			}
		}
	}
	for node := range ast.Preorder(root) {
		switch node := node.(type) {
		case *ast.IfStmt:
			checkInit(node.Init)
			checkLength(node.Cond)
		case *ast.SwitchStmt:
			checkInit(node.Init)
		case *ast.TypeSwitchStmt:
			checkInit(node.Init)
		case *ast.ForStmt:
			checkLength(node.Cond)
		case *ast.CaseClause:
			checkLength(node.List...)
		}
	}
}

// logicalOperators counts && and || in an expression, outside its function literals.
func logicalOperators(e ast.Expr) (n int) {
	ast.Inspect(e, func(node ast.Node) bool {
		if b, ok := node.(*ast.BinaryExpr); ok && (b.Op == token.LAND || b.Op == token.LOR) {
			n++
		}
		_, isFunc := node.(*ast.FuncLit)
		return !isFunc
	})
	return n
}

func TestConditionsFollowStyleRules(t *testing.T) {
	for _, file := range productFiles(t) {
		checkConditions(file.File, func(at token.Pos, problem string) {
			t.Errorf("%s:%d: %s", file.path, file.positions.Position(at).Line, problem)
		})
	}
}

func TestCheckConditions(t *testing.T) {
	for statement, want := range map[string][]string{
		"if err := f(); err != nil {}":        nil,
		"if a && (b || c) {}":                 nil,
		"named := a && b && c && d":           nil,
		"if w.x = y; w.x {}":                  {hiddenChange},
		"if g.advance(); g.done {}":           {hiddenChange},
		"if a {} else if n++; n > 1 {}":       {hiddenChange},
		"switch x = f(); x {}":                {hiddenChange},
		"if a && !(b || c || d) {}":           {longCondition},
		"for a && b && c && d {}":             {longCondition},
		"switch { case a, a || b || c || d:}": {longCondition},
	} {
		code, err := parser.ParseExpr("func() {" + statement + "}")
		testutil.Must(t, err)
		var got []string
		checkConditions(code, func(_ token.Pos, problem string) { got = append(got, problem) })
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}
