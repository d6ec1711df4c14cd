package commands

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestVerify(t *testing.T) {
	record := func(seq string) string {
		return `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"x","msg":"y","app":"etl","worker":"w1","run":"AAAAAAAAAA","seq":` + seq + "}\n"
	}
	damaged := strings.Replace(record("2"), `"y"`, `y`, 1)
	dir := t.TempDir()
	write := func(name, text string) string {
		p := filepath.Join(dir, name)
		testutil.WriteFile(t, p, text)
		return p
	}
	one, three := write("1", record("1")), write("3", record("3"))
	directory := func(seq string) string {
		dir := t.TempDir()
		testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), record(seq))
		return dir
	}
	t.Setenv("LOGBRAID_DIR", directory("7"))
	execute := func(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
		root := NewCollectorRoot()
		root.SetIn(stdin)
		root.SetOut(stdout)
		root.SetErr(stderr)
		return cli.Run(t.Context(), root, args)
	}
	for _, c := range []struct {
		name  string
		args  []string
		stdin string
		code  int
		want  string
	}{
		{"whole", []string{one, "-", three}, record("2"), 0, "whole, in order, each once"},
		{"loose files", []string{one}, "", 0, "note: only sequence numbers were checked"},
		{"a record lost", []string{one, three}, "", cli.ExitLoss, "NOT whole: 1 lost"},
		{"the beginning lost", []string{three}, "", cli.ExitLoss, "2 lost"},
		{"partial", []string{"--partial", three}, "", 0, "whole"},
		{"the beginning lost, filtered", []string{"--filtered", three}, "", 0, "a part of the log, in order"},
		{"text", []string{"-"}, "2026-11-21T10:00:00.123456Z INFO  x[w1] y\n", cli.ExitFailure, "verify the JSON files"},
		{"a record twice", []string{one, "-"}, record("1"), cli.ExitLoss, "1 twice"},
		{"a line torn", []string{one, "-"}, `{"time":`, cli.ExitLoss, "-:1: torn"},
		{"damage inside", []string{one, "-"}, damaged, cli.ExitLoss, "1 torn"},
		{"damage inside, full", []string{"--full", one, "-"}, damaged, cli.ExitLoss, "1 torn"},
		{"the default directory", nil, "", cli.ExitLoss, "1 record, 1 line: NOT whole: 6 lost"},
		{"all runs", []string{"--all", one}, "", 0, "AAAAAAAAAA"},
		{"another log's losses, printed by a worker", []string{"-"}, strings.Replace(record("1"), `"x","msg":"y"`,
			`"logbraid","msg":"records lost","lost_run":"BBBBBBBBBB","count":1,"first":1,"last":1`, 1), 0, "\ncomplete"},
		{"accepted without a journal", []string{"--accept", "a copy", directory("7")}, "", 0, "(a copy): 6 records lost"},
		{"accepted without a reason", []string{"--accept", " "}, "", cli.ExitUsage, "needs a reason"},
		{"a file accepted", []string{"--accept", "why", one}, "", cli.ExitUsage, "needs log directories"},
		{"no such file", []string{filepath.Join(dir, "nix")}, "", cli.ExitFailure, "open " + filepath.Join(dir, "nix")},
		{"a directory without a log", []string{t.TempDir()}, "", cli.ExitFailure, "no JSON log"},
		{"directories without journals", []string{directory("1"), directory("2"), three}, "", cli.ExitLoss, "in order, each once\nunknown: "},
	} {
		var out, errs bytes.Buffer
		code := execute(append([]string{"verify"}, c.args...), strings.NewReader(c.stdin), &out, &errs)
		if output := out.String() + errs.String(); code != c.code || !strings.Contains(output, c.want) {
			t.Errorf("%s: exit %d, want %d, and %q in\n%s", c.name, code, c.code, c.want, output)
		}
		if (code == 0 || code == cli.ExitLoss) == (errs.Len() > 0) {
			t.Errorf("%s: stderr %q", c.name, errs.String())
		}
	}
	var out, errs bytes.Buffer
	if code := execute([]string{"verify", "--json", one, three}, nil, &out, &errs); code != cli.ExitLoss {
		t.Errorf("exit %d: %s", code, errs.String())
	}
	var table bytes.Buffer
	if execute([]string{"verify", one}, nil, &table, &errs); strings.Contains(table.String(), "AAAAAAAAAA") {
		t.Errorf("a run without a finding is listed:\n%s", &table)
	}
	var r struct {
		verify.Report
		Runs []verify.RunReport `json:"runs"`
	}
	if err := json.Unmarshal(out.Bytes(), &r); err != nil || r.OK || r.Lost != 1 || len(r.Runs) != 1 || r.Runs[0].Gaps[0] != (verify.Range{First: 2, Last: 2}) {
		t.Errorf("%v: %s", err, out.String())
	}
}

func TestAcceptLeavesDirectoryThatIsNoLog(t *testing.T) {
	const data = `{"a":1}` + "\n" + `{"a":2}`
	for _, name := range []string{"train.jsonl", "app.jsonl"} {
		dir := t.TempDir()
		path := testutil.WriteFile(t, filepath.Join(dir, name), data)
		if _, _, err := AcceptFindings(t.Context(), []string{dir}, "me", "why", verify.Options{}); !errors.Is(err, collector.ErrNoLog) {
			t.Errorf("accept %s: got %v, want ErrNoLog", name, err)
		}
		if err := collector.Recover(t.Context(), dir); !errors.Is(err, collector.ErrNoLog) {
			t.Errorf("recover %s: got %v, want ErrNoLog", name, err)
		}
		if got := testutil.ReadFile(t, path); got != data {
			t.Errorf("%s has %q, want %q", name, got, data)
		}
		if entries := testutil.Value(os.ReadDir(dir)); len(entries) != 1 {
			t.Errorf("the directory has %v, want only %s", entries, name)
		}
	}
}
