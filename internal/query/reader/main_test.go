package reader

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

// These tests read through a Log, and so cover the packages below it. They size their logs by these limits of package directory.
const (
	chunkSize     = 64 << 10
	taskSize      = 1 << 20
	pageScanLimit = 32 << 20
)
