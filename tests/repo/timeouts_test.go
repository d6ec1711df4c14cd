//go:build unix

package repo

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A busy machine exceeds the default timeouts of nats.go. Virtual time does not.
func TestTestsConnectThroughOneHelper(t *testing.T) {
	ownClient := regexp.MustCompile(`\b(nats\.Connect|jetstream\.New|nc\.Flush)\(`)
	root := os.DirFS("../..")
	for _, top := range []string{"cmd", "docs", "internal", "pkg", "tests"} {
		testutil.Must(t, fs.WalkDir(root, top, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "tests/sim/") {
				return err
			}
			source, err := fs.ReadFile(root, name)
			if call := ownClient.Find(source); call != nil {
				t.Errorf("%s calls %s); use tests/lib/natsclient", name, call)
			}
			return err
		}))
	}
}
