package collector

import (
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/input/source"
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

// After a full disk, the trial write keeps the error up to date.
func TestHealthSaysThatAnUntriedErrorMayBeOld(t *testing.T) {
	for cause, wantNote := range map[error]bool{fs.ErrPermission: true, syscall.ENOSPC: false} {
		synctest.Test(t, func(t *testing.T) {
			h := health{stableAfter: stableAfter}
			expectNote := func(when string, want bool) {
				t.Helper()
				var s Stats
				h.fillStats(&s)
				if !strings.HasPrefix(s.Stalled, cause.Error()) || strings.Contains(s.Stalled, "may be out of date") != want {
					t.Errorf("%s: got %q, want %q, and with a note: %v", when, s.Stalled, cause, want)
				}
			}
			g := &commitGroup{messages: make([]source.Message, 1)}
			for range 2 {
				h.beginCommit(g.messages)
				h.recordFailure(cause)
				h.recordUnwritten(g, cause)
				expectNote("after a failure", false)
				time.Sleep(stableAfter)
				expectNote("after a silence", wantNote)
			}
		})
	}
}
