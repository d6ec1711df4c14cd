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

// The gate is given a copy of this tree with a renamed flag, a changed signature and a bumped format version.
func TestGateNoticesBreaks(t *testing.T) {
	long.Only(t)
	releases := listed("releases.txt")
	old, broken := release(t, releases[len(releases)-1]), tree{"broken", t.TempDir(), t.TempDir()}
	shell(t, "../..", `git ls-files -z | xargs -0 tar -c | tar -x -C "$1"`, broken.src)
	for _, edit := range [][3]string{
		{"cmd/collector/logs.go", `"follow"`, `"live"`},
		{"pkg/consumer/env.go", `func ConfigFromEnv\((\w+) \[\]string\)`, `func ConfigFromEnv($1 []string, _ ...bool)`},
		{"internal/worker/ring/format.go", `(\sversion +=) \d+`, `$1 99`},
	} {
		path := filepath.Join(broken.src, edit[0])
		text := regexp.MustCompile(edit[1]).ReplaceAll(must(os.ReadFile(path)), []byte(edit[2]))
		if err := os.WriteFile(path, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	shell(t, broken.src, `go build -o "$1/" ./cmd/collector ./cmd/embedded`, broken.bin)
	for want, breaks := range map[string][]string{
		"flag collector logs --follow":        surfaceBreaks(t, old, broken, (*surface).flags),
		"pkg/consumer.ConfigFromEnv: changed": apiBreaks(t, old, broken),
		"rows of 6000":                        storedBreaks(t, old, broken, "app.jsonl", "direct"),
	} {
		if !strings.Contains(strings.Join(breaks, "\n"), want) {
			t.Errorf("%q is not among the breaks: %q", want, breaks)
		}
	}
}
