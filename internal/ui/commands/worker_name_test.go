//go:build unix

package commands

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestShownWorkerNameSelectsItsRecords(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	var text strings.Builder
	for i, id := range [][2]string{{"shop", "w1"}, {"mail", "w1"}, {"shop", "w2"}, {"cron", "pool/7"}} {
		fmt.Fprintf(&text, `{"time":"2026-03-02T10:00:0%d.000000000Z","level":"info","logger":"","msg":"<%[1]d>","app":%q,"worker":%q,`+
			`"run":"QX3TJ6LM2%[1]d","seq":1}`+"\n", i, id[0], id[1])
	}
	path := testutil.WriteFile(t, filepath.Join(t.TempDir(), "app.jsonl"), text.String())
	for selection, want := range map[string]string{
		"--worker shop/w1":                "0",
		"--worker shop/*":                 "02",
		"--worker !shop/w1":               "123",
		"--worker w1":                     "01",
		"--worker pool/7":                 "3",
		"--worker cron/pool/7":            "3",
		"--where worker=shop/w1":          "0",
		"--filter worker=shop/w1,mail/w1": "01",
		"--filter worker!=shop/w1":        "123",
		"--filter worker=*/w1":            "01",
		"--filter worker~^mail/":          "1",
		"--filter worker=pool/7":          "3",
		"--filter worker!=pool/7":         "012",
	} {
		code, stdout, stderr := runProgram(t, t.TempDir(), nil, append([]string{"logs", path}, strings.Fields(selection)...)...)
		got := ""
		for _, rest := range strings.Split(stdout, "<")[1:] {
			got += rest[:1]
		}
		if code != 0 || got != want || stderr != "" {
			t.Errorf("%s: got the records %q and exit code %d, want %q: %s", selection, got, code, want, stderr)
		}
	}
}
