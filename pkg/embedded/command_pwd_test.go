//go:build unix

package embedded

import (
	"os"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCommandSetsPWD(t *testing.T) {
	here, there := t.TempDir(), t.TempDir()
	t.Chdir(here)
	m := start(t, testConfig(t.TempDir()))
	check := func(what, want string, change func(*Cmd)) {
		t.Helper()
		env := envOfWorker(t, m, func(c *Cmd) {
			c.Dir = there
			change(c)
		})
		if env["PWD"] != want {
			t.Errorf("%s: got PWD=%s, want %s", what, env["PWD"], want)
		}
	}
	check("Dir", there, func(*Cmd) {})
	check("no Dir", here, func(c *Cmd) { c.Dir = "" })
	check("nil Env", there, func(c *Cmd) { c.Env = nil })
	check("replaced Env", "", func(c *Cmd) { c.Env = []string{"A=b"} })
	check("appended Environ", there, func(c *Cmd) { c.Env = append(c.Env, os.Environ()...) })
	check("the caller's PWD", here, func(c *Cmd) { c.Env = append(c.Env, "PWD="+here) })
	testutil.Must(t, os.Unsetenv("PWD"))
	check("a master without PWD", there, func(*Cmd) {})
}
