package programs

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The guide uses --per-process and shows the output of GNU tar.
func TestRunGuides(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, page := range []string{"guides/any-program.md", "internals/processes.md"} {
		t.Run(page, func(t *testing.T) {
			j := newScript(t)
			j.tool("python3")
			for _, b := range listing.Read(t, "../../docs/"+page).All() {
				j.listings().Run(b)
			}
		})
	}
}
