//go:build unix

package commands

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// All records have the same time, as is common with logrus, and a later error of another group must not be taken for the example.
func TestOwnAppOrWorkerChangesNoCountOrContext(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, keys := range [][2]string{
		{"service", "service"}, {"app", "app"}, {"service", "worker"}, {"worker", "service"}, {"seq", "seq"},
	} {
		dir := t.TempDir()
		for n := range 30 {
			name := "shop.log"
			if n < 4 {
				name += ".1"
			}
			text := `"level":"info","msg":"step"`
			switch n {
			case 14:
				text = `"level":"error","msg":"disk failed"`
			case 28:
				text = `"level":"error","msg":"no route"`
			}
			line := fmt.Sprintf(`{"time":"2026-12-01T10:00:00Z",%s,"n":%d,%q:"p%d"}`, text, n, keys[n%2], n%2)
			testutil.AppendFile(t, filepath.Join(dir, name), line+"\n")
		}
		find := func(pattern string, args ...string) string {
			_, stdout, _ := runProgram(t, dir, nil, args...)
			var found []string
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(stdout, -1) {
				found = append(found, match[1])
			}
			return strings.Join(found, " ")
		}
		if got := find(`p1,(\d+)`, "query", "--csv", "--by", keys[1], "shop.log", "shop.log.1", "./shop.log"); got != "15" {
			t.Errorf("%s: got the count %q, want 15", keys, got)
		}
		if keys[0] == "app" {
			if got := find(`(\d+)`, "query", "--csv", "--app", "p0", "shop.log"); got != "15" {
				t.Errorf("--app: got the count %q, want 15", got)
			}
		}
		id := find(`"id": *"(\w+)"`, "errors", "--json", "--grep", "disk", "shop.log")
		const want = "9 10 11 12 13 14 15 16 17 18 19"
		if got := find(`"n":(\d+)`, "errors", "--json", "shop.log", id); got != want {
			t.Errorf("%s: got the context %q, want %q", keys, got, want)
		}
	}
}
