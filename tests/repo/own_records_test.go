//go:build unix

package repo

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// notInTheLog are the messages that have the logger "logbraid" but are sent elsewhere.
var notInTheLog = []string{"export test record"}

// records.md lists every message that logbraid writes into a log. A message that is chosen at run time must be one of
// wire's constants to be seen here.
func TestOwnRecordsAreDocumented(t *testing.T) {
	page, files := pages(t)["../../docs/reference/records.md"], productFiles(t)
	constants := map[string]string{} // by "directory.name"
	for _, file := range files {
		for name, value := range stringConstants(file) {
			constants[path.Dir(file.path)+"."+name] = value
		}
	}
	seen := map[string]bool{}
	for _, file := range files {
		dir := path.Dir(file.path)
		for node := range ast.Preorder(file.File) {
			var message string
			switch e := ownMessage(dir, node).(type) {
			case *ast.BasicLit:
				message, _ = strconv.Unquote(e.Value)
			case *ast.Ident:
				message = constants[dir+"."+e.Name]
			}
			if message == "" || slices.Contains(notInTheLog, message) {
				continue
			}
			seen[dir] = true
			if !strings.Contains(page, "`"+message+"`") {
				t.Errorf("%s: %q is not in records.md", file.path, message)
			}
		}
	}
	for _, dir := range []string{
		"pkg/collector", "pkg/publisher", "internal/input/source", "internal/store/logdir", "internal/format/wire",
		"internal/worker/output", "internal/wrap/process",
	} {
		if !seen[dir] {
			t.Errorf("no message found in %s", dir)
		}
	}
}

// ownMessage returns the message if a node in the package dir declares or writes a record of logbraid's own, and nil otherwise.
func ownMessage(dir string, node ast.Node) ast.Expr {
	switch node := node.(type) {
	case *ast.ValueSpec:
		name := node.Names[0].Name
		inWire := dir == "internal/format/wire" && strings.HasPrefix(name, "Msg")
		if inWire || node.Type != nil && types.ExprString(node.Type) == "EventKind" && len(node.Values) > 0 {
			return node.Values[0]
		}
	case *ast.CallExpr:
		if i := messageArgument(dir, node); i >= 0 && i < len(node.Args) {
			return node.Args[i]
		}
	}
	return nil
}

// messageArgument returns the index of the message among a call's arguments, or -1 if the call writes no record of logbraid's own.
func messageArgument(dir string, call *ast.CallExpr) int {
	called := types.ExprString(call.Fun)
	switch method := path.Ext(called); {
	case called == "newCollectorRecord", strings.HasSuffix(called, "reporter.queueRecord"):
		return 1
	case dir == "internal/input/source" && (method == ".LogError" || method == ".LogInfo"):
		return 0
	case dir == "internal/wrap/process" && called == "log.Warn": // the logger is wire.CommandLogger
		return 0
	case strings.Contains(called, "Logger(wire.OwnLogger)"), strings.Contains(called, "Logger(wire.CommandLogger)"):
		if method == ".Log" {
			return 1 // after the level
		}
		return 0
	case method == ".Start" && len(call.Args) == 4 && types.ExprString(call.Args[2]) == "wire.OwnLogger":
		return 3
	}
	return -1
}

// stringConstants returns a file's top-level constants that are string literals.
func stringConstants(file sourceFile) map[string]string {
	constants := map[string]string{}
	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, spec := range group.Specs {
			spec := spec.(*ast.ValueSpec)
			for i, value := range spec.Values {
				if literal, ok := value.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					constants[spec.Names[i].Name], _ = strconv.Unquote(literal.Value)
				}
			}
		}
	}
	return constants
}
