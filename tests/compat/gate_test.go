//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/long"
)

// The gate is given a copy of this tree with one break of each kind.
func TestGateNoticesBreaks(t *testing.T) {
	long.Only(t)
	old, broken := newest(t), tree{"broken", t.TempDir(), t.TempDir()}
	shell(t, "../..", `git ls-files -z | xargs -0 tar -c | tar -x -C "$1"`, broken.src)
	for _, edit := range [][3]string{
		{"internal/ui/commands/logs.go", `"follow"`, `"live"`},
		{"pkg/consumer/env.go", `func ConfigFromEnv\((\w+) \[\]string\)`, `func ConfigFromEnv($1 []string, _ ...bool)`},
		{"internal/store/ring/format.go", `(\sversion +=) \d+`, `$1 99`},
		{"internal/ui/cli/wrap.go", `code := 127`, `code := 1`},
		{"pkg/collector/collector.go", `"runs", runs,`, `"runs", runs > 0,`},
		{"internal/ui/commands/dirs.go", `Dir: "logs"`, `Dir: "log"`},
	} {
		path := filepath.Join(broken.src, edit[0])
		pattern, text := regexp.MustCompile(edit[1]), must(os.ReadFile(path))
		if !pattern.Match(text) {
			t.Fatalf("%s has no %s", edit[0], edit[1])
		}
		if err := os.WriteFile(path, pattern.ReplaceAll(text, []byte(edit[2])), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	shell(t, broken.src, `go build -o "$1/" ./cmd/collector ./cmd/embedded`, broken.bin)
	wantBreaks(t, surfaceBreaks(t, old, broken, "flags", (*surface).flags), "flag collector logs --follow")
	wantBreaks(t, apiBreaks(t, old, broken), "pkg/consumer.ConfigFromEnv: changed")
	wantBreaks(t, storedBreaks(t, old, broken, "app.jsonl", "direct"), "rows of 6000")
	wantBreaks(t, behaviourBreaks(t, old, broken),
		"printed line 6 exits 127", `"logbraid collector started": .runs float64`, "collector jobs --json exits 0")
}

// ab8a8a2 changed five behaviours of 79b64cc, and no name.
func TestGateSeesTheChangesBetweenTwoReleases(t *testing.T) {
	long.Only(t)
	wantBreaks(t, behaviourBreaks(t, release(t, "79b64cc"), release(t, "ab8a8a2")),
		`"logrus state": .state float64`, "the crash output of the host is kept", "waited for the close timeout: false",
		"child-got-term", "shed line 1 exits 0")
}

func wantBreaks(t *testing.T, breaks []string, all ...string) {
	t.Helper()
	for _, want := range all {
		if !strings.Contains(strings.Join(breaks, "\n"), want) {
			t.Errorf("%q is not among the breaks: %.2000q", want, breaks)
		}
	}
}
