//go:build unix

package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A release reads dated files as they are. After the manual's rename it also writes on, and its retention deletes them.
func TestStoredDatedFilesAfterDowngrade(t *testing.T) {
	eachRelease(t, "0.10.0", func(t *testing.T, old tree) {
		now, dir := current(t), t.TempDir()
		manual := now.page("reference/handlers.md") + now.page("reference/upgrading.md")
		rename := matches("```sh\n(find logs [^`]*mv -n [^`]*)```", manual)
		if len(rename) != 1 {
			t.Fatalf("got %d scripts that rename dated files in the manual, want 1", len(rename))
		}
		const job = "logbraid run --close-timeout 1m --handler json://logs/my%20app/a_b.jsonl?rotate=32KiB&"
		log := filepath.Join(dir, "logs", "my app", "a_b.jsonl")
		printed := now.mustRun(t, dir, job+"dated=true -- seq 1000").stdout
		shell(t, dir, `gzip "$1".*_0000002`, log)
		foreign := testutil.WriteFile(t, filepath.Join(dir, "logs", "other.txt.2026-12-31_1798191350"), "not ours\n")
		checkRows := func(when string) {
			r := old.mustRun(t, dir, "logbraid logs --logger stdout --csv --columns msg")
			if !slices.Equal(strings.Fields(r.stdout), strings.Fields("msg "+printed)) || r.stderr != "" {
				t.Errorf("%s: got %.200q and %q, want every row in order, and no note", when, r.stdout, r.stderr)
			}
			old.mustRun(t, dir, "logbraid verify logs")
		}
		checkRows("before the rename")

		shell(t, dir, rename[0])
		shell(t, dir, `ls "$1.000001" "$1.000002.gz" "$2"`, log, foreign)
		printed += old.mustRun(t, dir, job+"keep=100 -- seq 1001 2000").stdout
		checkRows("after the rename")

		old.mustRun(t, dir, job+"keep=1 -- true")
		if left := testutil.Value(filepath.Glob(log + ".*")); len(left) != 1 {
			t.Errorf("got the rotated files %q with keep=1, want one", left)
		}
		old.mustRun(t, dir, "logbraid verify logs")
		now.mustRun(t, dir, "logbraid verify logs")
	})
}

// One version writes dated files. The other reads them, numbers its own after them, and its retention deletes them.
func TestStoredDatedFiles(t *testing.T) {
	eachRelease(t, "0.11.0", func(t *testing.T, old tree) { bothWays(t, old, checkDatedFiles) })
}

func checkDatedFiles(t *testing.T, writer, reader tree) {
	const job = "logbraid run --close-timeout 1m --handler json://logs/app.jsonl?rotate=32KiB&dated=true&"
	dir := t.TempDir()
	dated := func() []string {
		return testutil.Value(filepath.Glob(filepath.Join(dir, "logs", "app.jsonl.????-??-??_*")))
	}
	printed := writer.mustRun(t, dir, job+"compress=gzip&tz=Pacific/Kiritimati -- seq 1000").stdout
	if files := dated(); len(files) < 2 {
		t.Fatalf("got the dated files %q, want several", files)
	}
	printed += reader.mustRun(t, dir, job+"tz=Pacific/Pago_Pago -- seq 1001 2000").stdout // a day earlier
	r := reader.mustRun(t, dir, "logbraid logs --logger stdout --csv --columns msg")
	if !slices.Equal(strings.Fields(r.stdout), strings.Fields("msg "+printed)) || r.stderr != "" {
		t.Errorf("got %.200q and %q, want every row in order, and no note", r.stdout, r.stderr)
	}

	reader.mustRun(t, dir, job+"keep=1 -- true")
	if left := dated(); len(left) != 1 {
		t.Errorf("got the dated files %q with keep=1, want one", left)
	}
	reader.mustRun(t, dir, "logbraid verify logs")
	writer.mustRun(t, dir, "logbraid verify logs")
}
