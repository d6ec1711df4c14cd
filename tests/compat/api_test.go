//go:build unix

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// exportAPI returns the file in which apidiff has saved a tree's API.
func exportAPI(t *testing.T, v tree) string {
	if _, err := exec.LookPath("apidiff"); err != nil {
		t.Skip("needs golang.org/x/exp/cmd/apidiff, which .ci/run installs")
	}
	return once("api "+v.name, func() string {
		path := filepath.Join(scratch, v.name+".api")
		shell(t, v.src, `apidiff -m -w "$1" github.com/logbraid/logbraid`, path)
		return path
	})
}

var (
	change    = regexp.MustCompile(`(?m)^- (?:\./|package github.com/logbraid/logbraid/)((?:pkg|cmd|python)\b.*?)(?: from (.*) to (.*))?$`)
	qualifier = regexp.MustCompile(`[\w./]+\.`)
)

// apiBreaks returns what apidiff finds incompatible, without the types of a changed name. It takes a type that has moved
// behind an alias for another one; no program can tell, and [surface.aliases] compares its members.
func apiBreaks(t *testing.T, old, now tree) (breaks []string) {
	for _, m := range change.FindAllStringSubmatch(shell(t, scratch, `apidiff -m -incompatible "$1" "$2"`, exportAPI(t, old), exportAPI(t, now)), -1) {
		from, to := m[2], m[3]
		if moved := strings.Contains(from+to, "/internal/") && qualifier.ReplaceAllString(from, "") == qualifier.ReplaceAllString(to, ""); !moved {
			breaks = append(breaks, m[1])
		}
	}
	slices.Sort(breaks)
	return slices.Compact(breaks)
}

func TestReleasedGoAPIStaysCompatible(t *testing.T) {
	lastRelease(t, func(t *testing.T, old tree) {
		report(t, apiBreaks(t, old, current(t)))
	})
}

// apidiff does not look into internal packages.
func TestReleasedAliasedTypesStayCompatible(t *testing.T) {
	lastRelease(t, func(t *testing.T, old tree) {
		report(t, surfaceBreaks(t, old, current(t), "aliases", (*surface).aliases))
	})
}

func TestReleasedPythonAPIStaysCompatible(t *testing.T) {
	lastRelease(t, func(t *testing.T, old tree) {
		report(t, surfaceBreaks(t, old, current(t), "python", (*surface).python))
	})
}

func needsPython(t *testing.T) {
	t.Helper()
	needs.Program(t, "python3")
}

// python adds the public names of the Python module, and their signatures.
func (s *surface) python() {
	needsPython(s.t)
	r := s.tree.sh(s.t, s.dir, "", `PYTHONPATH="$SITE" python3 "$TESTDATA/python/names.py"`)
	if r.code != 0 {
		s.t.Fatal(r.stderr)
	}
	for line := range strings.Lines(r.stdout) {
		s.add("python %s", strings.TrimSpace(line))
	}
}

// aliases adds the fields and methods of each type that is an alias in the release.
func (s *surface) aliases() {
	program := `package main
import ("fmt"; "reflect"; %s)
func show(name string, t reflect.Type) {
	fmt.Println(name, t.Kind())
	for m := range reflect.PointerTo(t).Methods() { fmt.Println(name, m.Name, m.Type) }
	if t.Kind() == reflect.Struct { for f := range t.Fields() { if f.IsExported() { fmt.Println(name, f.Name, f.Type, f.Tag.Get("json")) } } }
}
func main() { %s }`
	var imports, calls string
	for _, pkg := range []string{"collector", "consumer", "embedded", "publisher", "record"} {
		names := matches(`(?m)^type ([A-Z]\w*) = `, shell(s.t, s.old.src, `cat $(ls pkg/"$1"/*.go | grep -v deprecated)`, pkg))
		if len(names) > 0 {
			imports += fmt.Sprintf("%q;", "github.com/logbraid/logbraid/pkg/"+pkg)
		}
		for _, name := range names {
			calls += fmt.Sprintf("show(%q, reflect.TypeFor[%s.%s]());", pkg+" "+name, pkg, name)
		}
	}
	path := filepath.Join(s.dir, "main.go")
	testutil.Must(s.t, os.WriteFile(path, fmt.Appendf(nil, program, imports, calls), 0o600))
	for line := range strings.Lines(shell(s.t, s.tree.src, `go run "$1"`, path)) {
		s.add("alias %s", qualifier.ReplaceAllString(strings.TrimSpace(line), ""))
	}
}
