//go:build integration && unix

package programs

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The guide's recipes for Compose and systemd are checked in tests/deploy.
func TestFilesGuide(t *testing.T) {
	long.Costly(t)
	all := listing.Read(t, "../../docs/guides/files.md").All()
	recipes := slices.DeleteFunc(all, func(l listing.Listing) bool { return l.Language == "ini" })
	j := newScript(t)
	sh := j.listings()
	sh.Mask = nil // the records have fixed times
	sh.Env = append(sh.Env, "PYTHON="+j.python("sys"))
	sh.Setup = `python3() { command "$PYTHON" "$@"; }`
	sh.Run(recipes...)
}
