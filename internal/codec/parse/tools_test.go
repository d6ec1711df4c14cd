package parse

import (
	"strings"
	"testing"
)

func TestLevelsOfTestFailuresAndShellTraces(t *testing.T) {
	const diagnostics = "\n  ---\n  message: |-\n    a\n    \n  error: 'b'\n  stack: |-\n    at f (a.js:1:2)\n  ..."
	for _, c := range [][2]string{ // on standard error, where the default is warn
		{"FAILED t/test_a.py::TestA::test_b[a b] - assert 2 == 3", "error"},
		{"FAILED tests: 0", "warn"},
		{"not ok 1 - adds" + diagnostics + "\nnot ok 2", "error error"},
		{"not ok 1 - adds # TODO later" + diagnostics, "info"},
		{"not ok 1 # skip no database", "info"},
		{`not ok 1 - finds \# TODO`, "error"},
		{"# Subtest: all\n    ok 1 - a\n    not ok 2 - b\nnot ok 1 - all", "warn error error"},
		{"not ok to delete", "warn"},
		{"+ echo ERROR: x\n++ date\n+1 more", "info info warn"},
		{"+ vgs data\n  Volume group not found", "info warn"},
		{"+ python a.py\n  File \"a.py\", line 1\n    (\n    ^\nSyntaxError: bad", "info error"},
	} {
		var levels []string
		for _, r := range parseReads(t, false, c[0]) {
			levels = append(levels, r.Level.String())
		}
		if got := strings.Join(levels, " "); got != c[1] {
			t.Errorf("%q: %s, want %s", c[0], got, c[1])
		}
	}
}

func TestOutputOfGoTest(t *testing.T) {
	for text, want := range map[string]string{
		"=== RUN   TestA\n    a_test.go:7: 40 cases\n--- PASS: TestA (0.00s)\n": "info info ",
		"=== RUN   TestB\n    a_test.go:9: got 1\n--- FAIL: TestB (0.00s)\n":    "info error ",
		"--- FAIL: TestB (0.00s)\n    a_test.go:9: got 1\nFAIL\n":               "error error ",
		"--- SKIP: TestC (0.00s)\n    a_test.go:9: needs root\n":                "info ",
	} {
		var got string
		s := newStream(t, 1<<12)
		s.feed(text)
		s.pipeline.end()
		for _, r := range s.records {
			got += r.Level.String() + " "
		}
		if got != want {
			t.Errorf("%q: %s", text, got)
		}
	}
}
