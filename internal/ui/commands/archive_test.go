//go:build unix

package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestArchivedFilesCompleteTheLog(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	jobWithHandler(t, dir, "app.jsonl?rotate=64KiB", func(p *publisher.Publisher) {
		for range 6 {
			p.Logger("etl").Info(strings.Repeat("x", 40_000))
		}
	})
	const first, third, cut = "may/app.jsonl.000001", "june/app.jsonl.000003", "cut/app.jsonl.000003"
	for _, path := range []string{first, third} {
		testutil.Must(t, os.Mkdir(filepath.Join(dir, filepath.Dir(path)), 0o755))
		testutil.Must(t, os.Rename(filepath.Join(dir, "logs", filepath.Base(path)), filepath.Join(dir, path)))
	}
	testutil.Must(t, os.Mkdir(filepath.Join(dir, "cut"), 0o755))
	testutil.WriteFile(t, filepath.Join(dir, cut), testutil.ReadFile(t, filepath.Join(dir, third))[:30_000])
	for paths, want := range map[string]int{
		"logs " + first + " " + third:      0,
		third + " logs/app.jsonl " + first: 0,
		"logs":                             3,
		"logs " + first:                    3,
		"logs " + third:                    3,
		"logs " + first + " " + cut:        3,
	} {
		for _, command := range []string{"verify", "query count --logger etl"} {
			code, stdout, stderr := runProgram(t, dir, nil, strings.Fields(command+" "+paths)...)
			if code != want || want == 0 && !strings.HasSuffix(stdout, " 6") && !strings.Contains(stdout, "complete") {
				t.Errorf("%s %s: got exit code %d, want %d\n%s\n%s", command, paths, code, want, stdout, stderr)
			}
		}
	}
}
