//go:build integration

package programs

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The guide uses --per-process and shows the output of GNU tar.
func TestRunCommandGuideExamples(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.tool("python3")
	j.listings().Run(listing.Read(t, "../../docs/guides/any-program.md").All()...)
}
