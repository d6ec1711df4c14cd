//go:build unix

package embedded

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTakeoverAfterChdirUsesThePathsOfTheStart(t *testing.T) {
	for name, cfg := range map[string]Config{
		"defaults":   {},
		"handlers":   {Dir: "./logs", BufferDir: "buffers", Handlers: []string{"json://logs/app.jsonl", "file://logs/{worker}.log?keep=2"}},
		"token file": {HTTP: "127.0.0.1:0", HTTPTokenFile: "token"},
		"alert":      {Alert: "./notify"},
	} {
		t.Run(name, func(t *testing.T) {
			if cfg.Alert != "" {
				long.Full(t) // an alert is sent after ten seconds
			}
			home, elsewhere := filepath.Join(t.TempDir(), "50% of {a}?"), t.TempDir()
			testutil.Must(t, os.Mkdir(home, 0o700))
			t.Chdir(home)
			testutil.WriteFile(t, "token", "abcabcabcabcabcabc")
			testutil.WriteExecutable(t, "notify", "#!/bin/sh\ncat >alerted\n")
			cfg.Share = true
			cfg.ConsoleErr = new(testutil.Buffer)
			first, second := start(t, cfg), start(t, cfg)
			t.Chdir(elsewhere)
			testutil.Must(t, first.Close(testutil.Context(t)))
			testutil.Until(t, "the takeover", func() bool { return second.Collector() != nil })
			testutil.Value(second.Publisher("load")).Logger("").Warn("moved")
			if cfg.Alert != "" {
				testutil.Until(t, "the alert", func() bool {
					_, err := os.Stat(filepath.Join(home, "alerted"))
					return err == nil
				})
			}
			testutil.Must(t, second.Close(testutil.Context(t)))
			if n := count(readLog(t, filepath.Join(home, "logs")), func(e entry) bool { return e.Msg == "moved" }); n != 1 {
				t.Errorf("got the record %d times, want once", n)
			}
			if files := testutil.Value(os.ReadDir(elsewhere)); len(files) > 0 {
				t.Errorf("got %v in the new working directory, want nothing", files)
			}
		})
	}
}

func TestPageReadsItsLogAfterChdir(t *testing.T) {
	t.Chdir(t.TempDir())
	m := start(t, Config{HTTP: "127.0.0.1:0", ConsoleErr: io.Discard})
	t.Chdir(t.TempDir())
	pub := testutil.Value(m.Publisher("load"))
	pub.Logger("").Info("after the move")
	testutil.Must(t, pub.Flush(testutil.Context(t)))
	response := testutil.Value(http.Get(testutil.Value(url.JoinPath(m.PageURL(), "download"))))
	defer response.Body.Close()
	if body := string(testutil.Value(io.ReadAll(response.Body))); !strings.Contains(body, "after the move") {
		t.Errorf("got %s, want the record", body)
	}
}
