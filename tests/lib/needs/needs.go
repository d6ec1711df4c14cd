// Package needs skips tests that the system cannot run, with the reason.
package needs

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Unix skips a test on Windows. what completes "on Windows a test cannot ...".
func Unix(t testing.TB, what string) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("on Windows a test cannot", what)
	}
}

// Linux skips a test on other systems. what completes "only Linux has ...".
func Linux(t testing.TB, what string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has", what)
	}
}

// Sockets skips a test where there are no Unix sockets, as under Wine.
func Sockets(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "windows" {
		return
	}
	dir, err := os.MkdirTemp("", "s")
	testutil.Must(t, err)
	defer os.RemoveAll(dir)
	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Skip("no Unix sockets:", err)
	}
	l.Close()
}

// Program returns the path of a program, and skips the test if it is not in PATH. Under Wine, that includes go itself.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skip(err)
	}
	return path
}

// Modes reports whether files have Unix permissions. On Windows they have ACLs, which package filesystem tests.
func Modes() bool { return runtime.GOOS != "windows" }
