//go:build integration && unix

package setups

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A program whose configuration keeps calls out of the log or off stderr gets one notice with the remedy, and no alert.
func TestNoticeNamesTheRemedy(t *testing.T) {
	python, _ := findPython(t)
	const (
		console = "logging.basicConfig(format='%(message)s'); "
		file    = "logging.basicConfig(filename='own.log', level='INFO'); "
		notSet  = "logging.root.setLevel(0); "
		all     = "debug info warning"
	)
	for _, c := range []struct {
		name, setUp, levels string
		logged, printed     string // the calls
		hint, onStderr      string // what the notice in each place names
	}{
		{name: "nothing configured", setUp: "setup()", logged: "info warning", printed: "info warning"},
		{name: "console at WARNING", setUp: console + "setup()", logged: "warning", printed: "warning", hint: `level="INFO"`},
		{name: "INFO is given", setUp: console + "setup('INFO')", logged: "info warning", printed: "info warning"},
		{name: "WARNING is given", setUp: console + "setup('WARNING')", logged: "warning", printed: "warning"},
		{name: "raised later", setUp: "setup('INFO'); logging.root.setLevel(30)", logged: "warning", printed: "warning", hint: "no higher"},
		{
			name: "raised from DEBUG", setUp: "setup('DEBUG'); logging.basicConfig(level='INFO')",
			logged: "info warning", printed: "info warning", hint: "set no higher level",
		},
		{name: "only a file", setUp: file + "setup()", logged: "info warning", onStderr: "keep_handlers=True"},
		{name: "a file and keep_handlers", setUp: file + "setup(keep_handlers=True)", logged: "info warning", printed: "info warning"},
		{name: "a file and dir", setUp: file + "setup(dir='logs')", logged: "info warning"},
		{
			name: "console with a level", setUp: console + "logging.root.handlers[0].setLevel(30); setup('INFO')",
			logged: "info warning", printed: "warning", hint: "keep_handlers=True",
		},
		{name: "NOTSET", setUp: console + notSet + "setup()", logged: "info warning", printed: all, hint: "level=logging.NOTSET"},
		{name: "NOTSET is given", setUp: console + "setup(0)", logged: all, printed: all},
		{name: "NOTSET without handlers", setUp: "setup(); " + notSet, logged: all, printed: all},
		{name: "NOTSET and a level for it", setUp: console + notSet + "setup()", levels: "app=debug", logged: all, printed: all},
		{
			name: "NOTSET and a level for another", setUp: console + notSet + "setup()", levels: "db=debug",
			logged: "info warning", printed: all, hint: "level=logging.NOTSET",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.hint == "" && c.onStderr == "" {
				long.Costly(t)
			}
			t.Parallel()
			dir := t.TempDir()
			source := "import logging; from logbraid import setup_logging as setup\n" + c.setUp + "\n" +
				"for name in 'debug', 'info', 'warning': getattr(logging.getLogger('app'), name)('@' + name)"
			env := []string{"LOGBRAID_ALERT=cat >>alerts", "LOGBRAID_LEVELS=" + c.levels}
			stderr := runIn(t, dir, env, wrapped(t, python, "-c", source)...)

			var logged, hints []string
			for line := range strings.Lines(testutil.ReadFile(t, filepath.Join(dir, "logs/app.jsonl"))) {
				var r struct{ App, Msg, Hint string }
				testutil.Must(t, json.Unmarshal([]byte(line), &r))
				if r.Hint != "" {
					hints = append(hints, r.Hint)
				} else if r.App != "logbraid" {
					logged = append(logged, r.Msg)
				}
			}
			notices := strings.Split(stderr, "logbraid: ")[1:]
			wantCalls(t, "the log", logged, c.logged)
			wantCalls(t, "stderr", calls([]string{stderr}), c.printed)
			wantNotice(t, "the log", hints, c.hint)
			wantNotice(t, "stderr", notices, c.onStderr)
			alerts, _ := os.ReadFile(filepath.Join(dir, "alerts"))
			if strings.Count(string(alerts), "WARN ") != 1 || !strings.Contains(string(alerts), "@warning") {
				t.Errorf("got the alerts %q, want only that of the program's warning", alerts)
			}
		})
	}
}

func wantCalls(t *testing.T, place string, calls []string, want string) {
	t.Helper()
	if got := strings.ReplaceAll(strings.Join(calls, " "), "@", ""); got != want {
		t.Errorf("%s has %q, want %q", place, got, want)
	}
}

func wantNotice(t *testing.T, place string, notices []string, remedy string) {
	t.Helper()
	if len(notices) != min(len(remedy), 1) || !strings.Contains(strings.Join(notices, ""), remedy) {
		t.Errorf("%s has the notices %q, want %s", place, notices, cmp.Or(remedy, "none"))
	}
}
