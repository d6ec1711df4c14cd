package parse

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const shortTraceback = tracebackHeader + "\n  File \"a.py\", line 1, in f\n    INFO (x)\nValueError: flat\n"

// The oracle is the same log without padding.
func TestPaddedLevelsBeginRecords(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		width := testutil.OneOf(random, 5, 7, 8, 10)
		rest := " 2026-12-22 10:00:00,000 etl: step\n"
		if width == 5 || width == 8 {
			rest = testutil.OneOf(random, rest, ":etl:step\n", " step\n")
		}
		var padded, plain string
		for range 6 {
			before := testutil.OneOf(random, "", "", "", "printed\n")
			level := testutil.OneOf(random, "DEBUG", "INFO", "WARN", "ERROR")
			after := rest + testutil.OneOf(random, "", "", "", shortTraceback)
			padded += before + fmt.Sprintf("%*s", width, level) + after
			plain += before + level + after
		}
		if got, want := outline(parseReads(t, false, padded)), outline(parseReads(t, false, plain)); got != want {
			t.Fatalf("seed %d: got %s, want %s of\n%s", seed, got, want, padded)
		}
	}
}

func TestIndentedLevelsContinueRecords(t *testing.T) {
	checkOutlines(t, []outlineCase{
		{"counts", "info+4", "Summary by level:\n  INFO: 120\n  WARN: 3\n  ERROR: 0\n" +
			"  FATAL: 0\n"},
		{"results", "info+2", "Results:\n  OK 120\n  ERROR 0\n"},
		{"a table", "info+2", "Results\n    INFO 12\n   ERROR 0\n"},
		{"YAML", "info+4", "env:\n  DEBUG: false\n  PORT: 80\n  TRACE: off\n  HOST: x\n"},
		{"pip", "info+2", "Collecting x\n" +
			"  ERROR: Command errored out with exit status 1:\n   command: python setup.py\n"},
		{"SQL in Java", "error error+4", "2026-01-01 10:00:00 ERROR Query failed\n" +
			"org.postgresql.util.PSQLException: batch failed\n  ERROR: duplicate key value\n" +
			"  Detail: Key (id)=(1) exists.\n\tat org.pg.Exec.run(Exec.java:10)\n" +
			"\tat app.Main.main(Main.java:5)\n"},
		{"Python's exception", "error+6", "Traceback (most recent call last):\n" +
			"  File \"a.py\", line 1, in <module>\n    f()\nRuntimeError: tool failed:\n  INFO starting\n" +
			"  ERROR disk full\n"},
		{"Go's panic", "fatal+6", "panic: invalid config:\n  DEBUG must be true or false\n\n" +
			"goroutine 1 [running]:\nmain.main()\n\t/a/main.go:5 +0x1\nexit status 2\n"},
		{"Node's properties", "error+4", "Error: bad env\n    at f (/a.js:1:2) {\n  DEBUG: 'x',\n" +
			"  code: 5\n}\n"},
		{"settings", "error+2", "2026-01-01 10:00:00 ERROR bad settings:\n" +
			"  DEBUG must be a boolean\n  PORT is missing\n"},
		{"aligned by chance", "warn+1", "WARNING bad settings:\n  DEBUG must be a boolean\n"},
	})
}
