//go:build unix

package programs

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// The guide's recipes for Compose and systemd are checked in tests/deploy.
func TestFilesGuide(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	all := listing.Read(t, "../../docs/guides/files.md").All()
	goAt := slices.IndexFunc(all, func(l listing.Listing) bool { return l.Language == "go" })
	j := newScript(t)
	sh := j.listings()
	sh.Mask = nil // the records have fixed times
	sh.Env = append(sh.Env, "PYTHON="+j.python("sys"))
	sh.Setup = `python3() { command "$PYTHON" "$@"; }`
	sh.Run(all[:goAt]...)

	sh = j.listings()
	sh.Env = append(sh.Env, "LOGBRAID_FSYNC=") // embedded.Start would warn that it ignores the variable
	sh.RunGo(all[goAt:goAt+2], listing.Frame{}, "")
}
