package collector

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// A collector that is frozen in the middle of a check sees the other's journal before it sees the other's lock.
func TestDirTakeoverErrorReplacesStallCause(t *testing.T) {
	var h health
	taken := fmt.Errorf("recover: %w", filesystem.ErrTakenOver)
	for i, step := range []struct {
		err, cause error
		logged     bool
	}{{logdir.ErrDirectoryLost, logdir.ErrDirectoryLost, true}, {taken, taken, true}, {taken, taken, false}} {
		_, logged := h.recordFailure(step.err)
		if _, cause := h.currentStall(); cause != step.cause || logged != step.logged {
			t.Errorf("failure %d: cause %v, logged %v; want %v and %v", i+1, cause, logged, step.cause, step.logged)
		}
	}
}
