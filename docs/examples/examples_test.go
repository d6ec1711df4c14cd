// Package examples holds the README's programs, and the test that they are
// what the README shows, compile, and do what it says.
package examples

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// programs are those that the README shows, in order, and then the one that it only links.
var programs = []string{"worker", "master", "reader"}

// The README's Go listings are in the programs, perhaps indented.
func TestReadmeCodeMatchesExamples(t *testing.T) {
	shown := listing.Read(t, "../../README.md").In("go")
	listed := programs[:len(programs)-1]
	if len(shown) != len(listed) {
		t.Fatalf("%d listings in the README, want %d", len(shown), len(listed))
	}
	for i, name := range listed {
		if !strings.Contains(strings.ReplaceAll(source(t, name), "\t", ""), strings.ReplaceAll(shown[i].Text, "\t", "")) {
			t.Errorf("docs/examples/%s/main.go lacks what the README shows:\n%s", name, shown[i].Text)
		}
	}
}

// The warehouse is a module of its own, whose tests run both programs.
func TestConsumerGuideShowsTheWarehouse(t *testing.T) {
	page := listing.Read(t, "../guides/consumers.md")
	withoutTabs := strings.NewReplacer("\t", "").Replace
	for file, text := range map[string]string{"warehouse/main.go": "ManualCommit", "warehouse/warehouse.py": "read_batches"} {
		if shown := page.With(text).Text; !strings.Contains(withoutTabs(testutil.ReadFile(t, file)), withoutTabs(shown)) {
			t.Errorf("%s lacks what the guide shows:\n%s", file, shown)
		}
	}
}

func source(t *testing.T, program string) string {
	t.Helper()
	return testutil.ReadFile(t, filepath.Join(program, "main.go"))
}

func TestReadmeExamplesRun(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	dir := t.TempDir()
	for _, name := range programs {
		testutil.Build(t, filepath.Join(dir, name), "./"+name)
	}
	master := exec.Command(filepath.Join(dir, "master"))
	master.Dir = dir
	out, err := master.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if !strings.Contains(string(out), "slow query") || strings.Contains(string(out), "order placed") {
		t.Errorf("the console shows warnings, and this:\n%s", out)
	}

	reader := exec.Command(filepath.Join(dir, "reader"))
	reader.Dir = dir
	out, err = reader.CombinedOutput()
	if want := "load slow query\n"; err != nil || string(out) != want {
		t.Errorf("the consumer printed %q (error: %v), want %q", out, err, want)
	}

	text := testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl"))
	type record struct {
		Level, Logger, Msg, App, Worker string
		Seq, Rows, MS                   int
	}
	var got []record
	for line := range strings.Lines(text) {
		var r record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		if r.Worker == "load" {
			got = append(got, r)
		}
	}
	want := []record{
		{Level: "info", Msg: "table loaded", Rows: 120, Seq: 1},
		{Level: "warn", Msg: "slow query", MS: 812, Seq: 2},
		{Level: "info", Logger: "orders", Msg: "order placed", Seq: 3},
	}
	if len(got) != len(want) {
		t.Fatalf("%d records of the worker, want %d:\n%s", len(got), len(want), text)
	}
	for i := range want {
		want[i].App, want[i].Worker = "master", "load"
		if got[i] != want[i] {
			t.Errorf("record %d is %+v, want %+v", i, got[i], want[i])
		}
	}
	lines := testutil.ReadFile(t, filepath.Join(dir, "logs", "app.log"))
	if shown := listing.Read(t, "../../README.md").With("[load]").Text; !listing.Matches("...\n"+shown+"...\n", lines) {
		t.Errorf("the text form is not as in the README:\n%s", lines)
	}
	t.Run("the consumer survives a gap, but not an error", func(t *testing.T) { testReaderFaults(t, reader.Path) })
}

func testReaderFaults(t *testing.T, program string) {
	dir := t.TempDir()
	read := func() (string, error) {
		reader := exec.Command(program)
		reader.Dir = dir
		out, err := reader.CombinedOutput()
		return string(out), err
	}
	if out, err := read(); err == nil {
		t.Errorf("without a log it printed %q and succeeded, want a failure", out)
	}

	// Retention has deleted the beginning of this run.
	const line = `{"time":"2026-11-21T10:00:00Z","level":"error","msg":"boom","app":"a","worker":"w","run":"AAAAAAAAAA","seq":8}`
	testutil.Must(t, os.Mkdir(filepath.Join(dir, "logs"), 0o755))
	testutil.WriteFile(t, filepath.Join(dir, "logs", "app.jsonl"), line+"\n")
	out, err := read()
	if want := "... gap: 7 records ...\nw boom\n"; err != nil || !listing.Matches(want, out) {
		t.Errorf("it printed %q (error: %v), want %q", out, err, want)
	}
}
