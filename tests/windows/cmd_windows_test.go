package windows

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// sampleDir returns a directory with logbraid.exe, and with a log of 24 trades.
func sampleDir(t *testing.T) string {
	t.Helper()
	dir := workDir(t)
	testutil.Must(t, os.CopyFS(dir, os.DirFS("testdata/readme")))
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "logbraid.exe"), []byte(testutil.ReadFile(t, self)), 0o755))
	return dir
}

// runInCmd gives a line to cmd.exe as it is, and returns its standard output followed by its standard error.
func runInCmd(t *testing.T, dir string, code int, line string) string {
	t.Helper()
	p := prepare(t, dir, line)
	p.Path = os.Getenv("ComSpec")
	p.SysProcAttr = &syscall.SysProcAttr{CmdLine: "cmd.exe /c " + line}
	return p.start().expectExit(code) + p.stderr.String()
}

// TestReadmeQueriesInUnixShell expects the same answers from sh.
func TestReadmeQueriesInCmd(t *testing.T) {
	dir := sampleDir(t)
	script, _, _ := strings.Cut(listing.Read(t, "../../README.md").With("logbraid serve").Text, "logbraid verify")
	var got strings.Builder
	for line := range strings.Lines(script) {
		got.WriteString(runInCmd(t, dir, 0, strings.TrimSpace(line)))
	}
	if want := testutil.ReadFile(t, "testdata/readme/answers.txt"); got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &got, want)
	}
}

func TestQuotedAdviceInCmd(t *testing.T) {
	dir := sampleDir(t)
	for _, word := range []string{"sum(gain)>0", "a|b&c", "etl*,!etl2", `C:\my logs\`, `due>="2026-03-10 12:00"`, `msg="a>b"`, `5" disk`} {
		line := "logbraid arguments " + shell.Quote(word) + " next"
		if got, want := runInCmd(t, dir, 0, line), fmt.Sprintf("%q", []string{word, "next"}); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestFilePatternsInCmd(t *testing.T) {
	dir := sampleDir(t)
	for _, name := range []string{"a1.log", "a2.log", "a[12].log", "count-2"} {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("2026-03-10T10:00:00Z ERROR no cash\n"), 0o644))
	}
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{`logbraid logs logs\*.jsonl`, 0, "trade closed"},
		{`logbraid verify logs/*.jsonl`, 0, "24 records"},
		{`logbraid query count --csv a[0-9]*.log`, 0, "count\n2\n"},
		{`logbraid query count --csv a[12].log`, 0, "count\n1\n"},
		{`logbraid query count*2 --csv`, 0, "\n48\n"},
		{`logbraid logs *.none`, 1, "*.none"},
	} {
		if got := runInCmd(t, dir, c.code, c.line); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", c.line, got, c.want)
		}
	}
}
