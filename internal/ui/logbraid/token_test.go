package logbraid

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestStatusPageTokenCannotBeDisabled(t *testing.T) {
	for _, c := range NewRoot().Commands() {
		if serves := c.Flags().Lookup("http") != nil && c.Flags().Lookup("alert") != nil; serves && c.Flags().Lookup("http-auth") == nil {
			t.Errorf("%s serves a page without a token", c.Name())
		}
	}
	dir := t.TempDir()
	const private = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"","msg":"private","app":"etl","worker":"w1","run":"RUN0000001","seq":1}`
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), private+"\n")
	t.Setenv("LOGBRAID_HTTP_AUTH", "false")
	ctx, stop := context.WithCancel(t.Context())
	printed, stdout := io.Pipe()
	root := NewRoot()
	root.SetArgs([]string{"serve", "--dir", dir, "--http", "0", "--http-auth=false"})
	root.SetOut(stdout)
	go func() { stdout.CloseWithError(root.ExecuteContext(ctx)) }()
	defer io.Copy(io.Discard, printed) // waits for the command to end
	defer stop()
	url, err := bufio.NewReader(printed).ReadString('\n')
	address, token, _ := strings.Cut(strings.TrimSpace(url), "?")
	if err != nil || token == "" {
		t.Fatalf("%q, %v", url, err)
	}
	for query, want := range map[string]bool{"": false, "token=guess": false, token: true} {
		response, err := http.Get(address + "search?" + query)
		testutil.Must(t, err)
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if strings.Contains(string(body), "private") != want {
			t.Errorf("%q: %s: %s", query, response.Status, body)
		}
	}
}
