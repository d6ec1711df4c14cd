package scripts

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

// This isolates the tests of logbraid's own repository from the shell. Your package needs no such function.
func TestMain(m *testing.M) { hermetic.Run(m.Run) }
