//go:build unix

package commands

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The page follows two directories from finished to running to damaged. Its summary writes nothing.
func TestServe(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if code, _, stderr := runProgram(t, dir, nil, "serve", "--http", "0"); code != 1 || !strings.Contains(stderr, "no JSON log") {
		t.Errorf("without a log: exit code %d, %s", code, stderr)
	}
	if _, help, _ := runProgram(t, dir, nil, "serve", "--help"); !strings.Contains(help, "writes only") {
		t.Errorf("the help does not mention the index:\n%s", help)
	}
	jobWithErrors(t, dir+"/logs", "", "disk full")
	jobWithErrors(t, dir+"/other", "", "disk full")
	listing := func() (all string) {
		_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			all += fmt.Sprintln(path, info.Size(), info.ModTime())
			return err
		})
		return all
	}
	before := listing()
	p := startProgram(t, dir, nil, "serve", "--dir", "logs", "--dir", "other", "--http", "0")
	harness.Until(t, "the address", func() bool { return strings.Contains(p.Stdout(), "/?token=") })
	response, err := http.Get(strings.Replace(strings.TrimSpace(p.Stdout()), "?", "view?", 1))
	testutil.Must(t, err)
	defer response.Body.Close()
	events := bufio.NewReader(response.Body)
	shows := func(verdict string, ok bool) {
		t.Helper()
		harness.Until(t, verdict, func() bool {
			var v overview.View
			event, _ := events.ReadString('\n')
			return json.Unmarshal([]byte(strings.TrimPrefix(event, "data: ")), &v) == nil &&
				strings.Contains(v.Headline, verdict) && v.OK == ok && len(v.Groups) > 0 && v.Groups[0].Count == 2
		})
	}
	shows("No collector is running. The log is complete", true)
	if after := listing(); after != before {
		t.Errorf("from\n%sto\n%s", before, after)
	}
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir + "/logs", App: "etl", HTTP: "0"})
	testutil.Must(t, err)
	defer m.Close(t.Context())
	if _, stdout, stderr := runProgram(t, dir, nil, "page"); stdout != m.PageURL() {
		t.Errorf("collector page: %s%s, want %s", stdout, stderr, m.PageURL())
	}
	testutil.Must(t, os.Truncate(dir+"/other/app.jsonl", 0))
	shows("No worker is connected. The log is incomplete", false)
}
