//go:build unix

package remote

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Output that is not a terminal is often kept: in a journal, in a CI log, or in the log of a wrapper.
func TestOnlyATerminalGetsTheToken(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	logbraid := harness.Program(t, "logbraid")
	for name, args := range map[string][]string{
		"run":     {"run", "--http", "0", "--", "sleep", "1000"},
		"collect": {"collect", "--http", "0", "--nats-url"},
	} {
		command := func(t *testing.T) []string {
			words := append([]string{logbraid}, args...)
			if name == "collect" {
				words = append(words, harness.StartServer(t, harness.ServerSpec{}).URL)
			}
			return words
		}
		t.Run(name+" on a terminal", func(t *testing.T) {
			dir := t.TempDir()
			terminal := startOnTerminal(t, dir, command(t)...)
			address, token := awaitPage(t, dir)
			terminal.WaitFor(address + "?token=" + token)
		})
		t.Run(name+" into a pipe", func(t *testing.T) {
			dir := t.TempDir()
			p := harness.Start(t, harness.Command{Args: command(t), Dir: dir})
			address, token := awaitPage(t, dir)
			awaitOutput(t, p, "logbraid page --dir ")
			if output := p.Stdout() + p.Stderr(); strings.Contains(output, token) || !strings.Contains(output, address) {
				t.Errorf("got %q, want the address without the token", output)
			}
			response := testutil.Value(http.Get(address + "download"))
			response.Body.Close()
			if response.StatusCode != http.StatusForbidden {
				t.Errorf("a download without the token: got %s, want 403", response.Status)
			}
		})
		t.Run(name+" under a wrapper on a terminal", func(t *testing.T) {
			dir := t.TempDir()
			wrapper := []string{logbraid, "run", "--dir", "outer", "--"}
			inner := command(t)
			terminal := startOnTerminal(t, dir, slices.Concat(wrapper, inner[:2], []string{"--dir", "logs"}, inner[2:])...)
			_, token := awaitPage(t, dir)
			terminal.WaitFor("logbraid page --dir ")
			if strings.Contains(terminal.Output(), token) {
				t.Errorf("the wrapper has logged the token: %s", terminal.Output())
			}
		})
	}
}

// startOnTerminal starts a command that ends at Ctrl-C.
func startOnTerminal(t *testing.T, dir string, args ...string) *harness.Terminal {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = dir
	terminal := harness.OnTerminal(t, cmd)
	t.Cleanup(func() {
		terminal.Press("\x03")
		_ = cmd.Wait() // with the code of the signal
	})
	return terminal
}

// awaitPage returns the address and the token that are saved in dir/logs.
func awaitPage(t *testing.T, dir string) (address, token string) {
	harness.Until(t, "the page's address", func() bool {
		url, err := page.LoadURL(filepath.Join(dir, "logs"), "")
		address, token, _ = strings.Cut(url, "?token=")
		return err == nil
	})
	return address, token
}
