//go:build unix

package job

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestJobLabelIsDistinctAndOmitsSecrets(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for _, name := range []string{"make", "nice", "login", "backup", "a.sh", "main.go"} {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o700))
	}
	for args, want := range map[string]string{
		"make|backup|secret":                       "make backup",
		"/bin/make|-j4|-C|secret|KEY=secret|clean": "/bin/make clean",
		"npm|--otp|secret|publish":                 "npm",
		"git|https://me:secret@host|secret":        "git",
		"cargo|login|secret":                       "cargo login",
		"go|run|main.go|secret":                    "go run ... main.go",
		"login|git|secret":                         "login",
		"timeout|5m|login|git|secret":              "timeout ... login",
		"timeout|-k|5|60|make|backup":              "timeout ... make backup",
		"timeout|60|./a.sh|secret":                 "timeout ... ./a.sh",
		"flock|-n|secret|nice|./backup":            "flock ... nice ... ./backup",
		"env|KEY=secret|-u|secret|make":            "env",
		"sh|-c|./a.sh secret":                      "sh -c ... ./a.sh",
		"sh|-c|make report":                        "sh -c ... make report",
		"sh|-c|make KEY='a secret word'":           "sh -c",
		"sh|-c|login secret":                       "sh -c",
		"sh|-c|":                                   "sh -c",
	} {
		if got := (Job{Args: strings.Split(args, "|"), Dir: dir}).label(); got != want {
			t.Errorf("%s: %s, want %s", args, got, want)
		}
	}
}
