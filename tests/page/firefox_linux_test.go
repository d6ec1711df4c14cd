package page

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Firefox contacts Mozilla's services at its start, so the test runs itself again in a network that has only loopback.
func TestKeyboardNavigationInFirefox(t *testing.T) {
	long.Full(t)
	program, ip := needs.Program(t, "firefox-esr"), needs.Program(t, "ip")
	if os.Geteuid() != 0 {
		t.Skip("needs root for a network namespace")
	}
	if os.Getenv("TEST_OWN_NETWORK") != "" {
		testutil.Must(t, exec.Command(ip, "link", "set", "lo", "up").Run())
		checkKeyboardNavigation(t, func(url string) browser { return openFirefox(t, program, url) })
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "TEST_OWN_NETWORK=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("the test did not pass in its namespace: %v\n%s", err, out)
	}
}

// A firefox is a browser that is driven over Marionette, its protocol for WebDriver commands.
type firefox struct {
	t      *testing.T
	conn   net.Conn
	reader *bufio.Reader
}

func openFirefox(t *testing.T, program, url string) firefox {
	profile := t.TempDir()
	testutil.WriteFile(t, filepath.Join(profile, "user.js"), `user_pref("marionette.port", 0);`)
	cmd := exec.CommandContext(t.Context(), program, "--headless", "--marionette", "--profile", profile)
	cmd.Env = []string{"HOME=" + profile, "PATH=" + os.Getenv("PATH")}
	cmd.Stderr = t.Output() // a pipe, so Wait also waits for the content processes
	cmd.WaitDelay = 10 * time.Second
	testutil.Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	var port []byte
	testutil.Until(t, "Firefox to listen", func() bool {
		port, _ = os.ReadFile(filepath.Join(profile, "MarionetteActivePort"))
		return len(port) > 0
	})
	conn, err := net.Dial("tcp", "127.0.0.1:"+strings.TrimSpace(string(port)))
	testutil.Must(t, err)
	t.Cleanup(func() { conn.Close() })
	f := firefox{t, conn, bufio.NewReader(conn)}
	f.read() // the greeting
	f.call("NewSession", map[string]any{})
	f.call("Navigate", map[string]any{"url": url})
	return f
}

// read returns the next message, which is sent as LENGTH:JSON.
func (f firefox) read() []byte {
	testutil.Must(f.t, f.conn.SetDeadline(time.Now().Add(testutil.Timeout)))
	var length int
	_, err := fmt.Fscanf(f.reader, "%d:", &length)
	testutil.Must(f.t, err)
	message := make([]byte, length)
	_, err = io.ReadFull(f.reader, message)
	testutil.Must(f.t, err)
	return message
}

// call sends [0, ID, command, parameters], and returns the value of the response [1, ID, error, result].
func (f firefox) call(command string, parameters map[string]any) any {
	request := testutil.Value(json.Marshal([]any{0, 1, "WebDriver:" + command, parameters}))
	_, err := fmt.Fprintf(f.conn, "%d:%s", len(request), request)
	testutil.Must(f.t, err)
	var response [4]any
	testutil.Must(f.t, json.Unmarshal(f.read(), &response))
	if response[2] != nil {
		f.t.Fatalf("%s: %v", request, response[2])
	}
	result, _ := response[3].(map[string]any)
	return result["value"]
}

func (f firefox) press(keys string) {
	var actions []map[string]string
	for _, key := range strings.NewReplacer(kb.Enter, "\ue006", kb.Escape, "\ue00c", kb.ArrowUp, "\ue013").Replace(keys) {
		for _, kind := range []string{"keyDown", "keyUp"} {
			actions = append(actions, map[string]string{"type": kind, "value": string(key)})
		}
	}
	keyboard := map[string]any{"type": "key", "id": "keyboard", "actions": actions}
	f.call("PerformActions", map[string]any{"actions": []any{keyboard}})
}

func (f firefox) evaluate(expression string) string {
	return fmt.Sprint(f.call("ExecuteScript", map[string]any{"script": "return " + expression}))
}

func (f firefox) until(expression string) {
	f.t.Helper()
	testutil.Until(f.t, expression, func() bool { return f.evaluate("Boolean("+expression+")") == "true" })
}
