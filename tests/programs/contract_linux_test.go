//go:build integration

package programs

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/logbraid"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The contract is a table: each promise must hold at each entry point. docs/reference/endings.md shows the cells that cannot.

// A promise is a row of the table.
type promise struct {
	name  string
	check func(*cell)
}

var promises = []promise{
	{"disk", (*cell).fullDisk},
	{"full-end", (*cell).endOnFullDisk},       // ending on a full disk
	{"endings", (*cell).everyEnding},          // the exit is logged
	{masterEnding, (*cell).everyMasterEnding}, // the master's exit is logged
	{"kill", (*cell).killedMaster},            // logging survives a killed master
	{"retention", (*cell).retention},
	{"paths", (*cell).relativePaths},
}

// masterEnding is the row that only embedded.Main has.
const masterEnding = "master"

// loneWorker is the launcher of a Go worker that has a buffer directory, and no master or wrapper.
const loneWorker = "lone"

// A logLocation is where an entry point's log is.
type logLocation string

const (
	ownLog    logLocation = "own"       // it has the directory
	sharedLog logLocation = "shared"    // another job has it
	remoteLog logLocation = "elsewhere" // a collector behind a NATS server has it
)

// An entry is a column of the table.
type entry struct {
	launcher string // see cell.command
	location logLocation
	covers   []string // commands and functions; see TestEveryEntryPointIsInContractTable
	endings  map[string]expectedEnding
	limits   map[string]limitation // by promise
	tier     func(t testing.TB)    // skips its cells in the shorter runs, except those of the sample
}

// has reports whether a cell exists. A column without endings is there for the master's own.
func (e entry) has(p promise) bool {
	if p.name == masterEnding {
		return strings.HasSuffix(e.launcher, "main")
	}
	return e.endings != nil
}

// A limitation is the part of a promise that cannot hold. The cell still checks the rest.
// With a scope, it is a row of the page's table. Without one, its reason is a sentence of the page.
type limitation struct{ scope, reason string }

var (
	noParent     = limitation{reason: "Only a process's parent sees its exit status, its signal and an out-of-memory kill."}
	scriptMaster = limitation{"Python with `dir=`", "one helper process is both master and relay. If that process is killed, " +
		"the script logs to stderr from then on, and the verdict is `unknown`"}
	ownKill    = limitation{"a collector", "it cannot log what killed it. `errors` reports that its job died, without the signal"}
	wrappedJob = limitation{"a Go master under a wrapper", "the job has the status of the process, and is never listed as `died`"}
	sentJob    = limitation{"a Go master that sends to another server", "it has no job of its own, so `errors` shows its exit and `jobs` does not"}
)

var entries = []entry{
	{launcher: "run", location: ownLog, covers: []string{"run"}, endings: runEndings, tier: long.Costly},
	{launcher: "run", location: sharedLog, endings: runEndings, tier: long.Full},
	{launcher: "run", location: remoteLog, endings: sentEndings, tier: long.Costly},
	{launcher: "go", location: ownLog, covers: []string{"embedded.FromEnv", "embedded.FromEnvWith", "embedded.Start"},
		endings: goMasterEndings, tier: long.Costly},
	{launcher: "go", location: sharedLog, endings: goMasterEndings, tier: long.Full},
	{launcher: "main", location: ownLog, covers: []string{"embedded.Main", "embedded.MainWith"}, endings: mainEndings, tier: long.Full},
	{launcher: "main", location: sharedLog, endings: mainEndings, tier: long.Full},
	{launcher: "main", location: remoteLog, endings: sentMainEndings, limits: map[string]limitation{masterEnding: sentJob}, tier: long.Full},
	{launcher: "wrapped main", location: ownLog, endings: mainEndings, limits: map[string]limitation{masterEnding: wrappedJob}, tier: long.Full},
	{launcher: "wrapped main", location: sharedLog, limits: map[string]limitation{masterEnding: wrappedJob}},
	{launcher: "wrapped main", location: remoteLog, limits: map[string]limitation{masterEnding: sentJob}},
	{launcher: "wrapped go", location: ownLog, endings: wrappedGoEndings, tier: long.Full},
	{launcher: "python", location: ownLog, covers: []string{"python"}, endings: pythonEndings,
		limits: map[string]limitation{"endings": noParent, "kill": scriptMaster}, tier: long.Costly},
	{launcher: "python", location: sharedLog, endings: pythonEndings, limits: map[string]limitation{"endings": noParent}, tier: long.Full},
	{launcher: "python", location: remoteLog, endings: sentPythonEndings, limits: map[string]limitation{"endings": noParent}, tier: long.Costly},
	{launcher: "worker", location: remoteLog, covers: []string{"collect", "cmd/collector"}, endings: collectorEndings,
		limits: map[string]limitation{"endings": ownKill}, tier: long.Costly},
	{launcher: loneWorker, location: remoteLog, endings: loneEndings,
		limits: map[string]limitation{"endings": noParent}, tier: long.Full},
	{launcher: "embedded", location: ownLog, covers: []string{"cmd/embedded", "demo"}, endings: embeddedEndings, tier: long.Full},
	{launcher: "embedded", location: sharedLog, endings: embeddedEndings, tier: long.Full},
	{launcher: "exec", location: remoteLog, covers: []string{"exec"}, endings: execEndings, tier: long.Full},
}

// sampledCells names the cells of a plain "go test". It has each row, and run, Go and Python each with every location of the log.
var sampledCells = []string{
	"run-own/endings", "run-shared/kill", "run-elsewhere/full-end",
	"main-own/master", "go-shared/retention", "main-elsewhere/paths",
	"python-own/disk", "python-shared/paths", "python-elsewhere/kill",
	"lone-elsewhere/endings",
}

func (e entry) name() string { return fmt.Sprintf("%s-%s", e.launcher, e.location) }

func (e entry) sampled(row string) bool { return slices.Contains(sampledCells, e.name()+"/"+row) }

func TestContractHoldsAtEveryEntryPoint(t *testing.T) {
	t.Parallel()
	sampled := 0
	for _, e := range entries {
		for _, p := range promises {
			if !e.has(p) {
				continue
			}
			if e.sampled(p.name) {
				sampled++
			}
			t.Run(e.name()+"/"+p.name, func(t *testing.T) {
				if !e.sampled(p.name) && p.name != masterEnding { // that row has tiers of its own
					e.tier(t)
				}
				p.check(newCell(t, e))
			})
		}
	}
	if sampled != len(sampledCells) {
		t.Errorf("only %d of the sample's %d cells exist", sampled, len(sampledCells))
	}
}

func TestContractLimitsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/endings.md")
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, e := range entries {
		for _, p := range promises {
			switch l, ok := e.limits[p.name]; {
			case ok && l.scope != "":
				want = append(want, fmt.Sprintf("| %s | %s |", l.scope, l.reason))
			case ok && !strings.Contains(string(page), l.reason):
				t.Errorf("%s: endings.md lacks %q", e.name(), l.reason)
			}
		}
		unseen := false
		for _, x := range e.endings {
			unseen = unseen || x.cause == unknown
		}
		if _, limited := e.limits["endings"]; unseen != limited {
			t.Errorf("%s-%s: an ending without its signal or status: %v; a reason: %v", e.launcher, e.location, unseen, limited)
		}
	}
	_, table, _ := strings.Cut(string(page), "| setup | limitation |\n|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	got := strings.Split(table, "\n")
	slices.Sort(got)
	slices.Sort(want)
	if want = slices.Compact(want); !slices.Equal(got, want) {
		t.Errorf("endings.md has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// notEntryPoints start no program and write no job.
var notEntryPoints = []string{
	"cmd/logbraid", "alert", "config", "drain", "errors", "fields", "healthcheck", "jobs", "join-token", "level", "logs", "mute",
	"otlp-env", "page", "query", "resolve", "serve", "stats", "table", "tasks", "top", "verify",
}

// A new command, program or function that makes a master needs a column, or a place in notEntryPoints.
func TestEveryEntryPointIsInContractTable(t *testing.T) {
	var found []string
	for _, c := range logbraid.NewRoot().Commands() {
		found = append(found, c.Name())
	}
	programs, _ := filepath.Glob("../../cmd/*")
	for _, path := range programs {
		found = append(found, strings.TrimPrefix(path, "../../"))
	}
	found = append(found, masterFunctions(t)...)
	known := slices.Clone(notEntryPoints)
	for _, e := range entries {
		known = append(known, e.covers...)
	}
	slices.Sort(found)
	slices.Sort(known)
	if !slices.Equal(found, known) {
		t.Errorf("the product has\n%q\nthe table knows\n%q", found, known)
	}
}

// masterFunctions are the exported functions of pkg/embedded that have a Master in their signature.
func masterFunctions(t *testing.T) (names []string) {
	files, _ := filepath.Glob("../../pkg/embedded/*.go")
	for _, path := range slices.DeleteFunc(files, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || f.Recv != nil || !f.Name.IsExported() {
				continue
			}
			for node := range ast.Preorder(f.Type) {
				if name, ok := node.(*ast.Ident); ok && name.Name == "Master" {
					names = append(names, "embedded."+f.Name.Name)
				}
			}
		}
	}
	return names
}
