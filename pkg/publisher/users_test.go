package publisher

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A library may call FromEnv for each record, and reading the stack would cost as much as twenty records.
func TestFromEnvInALibraryDoesNotReadTheStack(t *testing.T) {
	defer swapDefault(testutil.Value(newRun(Config{}, lineage{})))()
	if got := testing.AllocsPerRun(1000, func() { _, _ = FromEnv() }); got > 3 {
		t.Errorf("got %v allocations, want at most those of the handle, its user and the caller's name", got)
	}
}
