// Package accept is "verify --accept": it settles the findings of log directories, whether their collectors run or not.
package accept

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/collector"
)

// patience is how long a running collector may take to commit a settlement. It looks for one every second.
const patience = 10 * time.Second

// Findings verifies directories as one log, accepts what it finds in the name of by, and returns the report of verifying again.
// changed is false if there was nothing to accept.
func Findings(ctx context.Context, dirs []string, by, reason string, o verify.Options) (_ *verify.Report, changed bool, err error) {
	// Where no collector runs, the first round also recovers the directory, which may show the same damage in other terms.
	for round, again := 0, true; ; round++ {
		r, err := verify.Examine(ctx, dirs, o)
		if err != nil || !again {
			return r.Report, changed, err
		}
		settlements, err := r.Settlements(ctx, verdict.Acceptance{Time: time.Now().UTC(), By: by, Reason: reason})
		if err != nil || len(settlements) == 0 {
			return r.Report, changed, err
		}
		again = round == 0
		for _, dir := range slices.Sorted(maps.Keys(settlements)) {
			running, err := commit(ctx, dir, settlements[dir])
			if err != nil {
				return nil, changed, fmt.Errorf("accept the findings of %s: %w", dir, err)
			}
			changed, again = true, again && !running
		}
	}
}

// commit returns when a settlement is in the directory's journal and log.
func commit(ctx context.Context, dir string, s journal.Settlement) (running bool, err error) {
	path := layout.State(dir, layout.Settlement)
	if err := filesystem.MkdirAll(layout.State(dir), 0o700); err != nil {
		return false, err
	}
	if err := statefile.SaveJSON(path, s, statefile.Private); err != nil {
		return false, err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(path) // a later start must not accept what was reported as failed
		}
	}()
	for end := time.Now().Add(patience); ; {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return running, committed(dir, s)
		}
		if time.Now().After(end) {
			return running, errors.New("timed out waiting for its collector, which cannot write or is too old for --accept; stop it and try again")
		}
		if _, held := filesystem.HolderOf(layout.State(dir, layout.Lock)); held {
			running = true
		} else if err := collector.Recover(ctx, dir); err == nil {
			return running, committed(dir, s)
		} else if !errors.Is(err, filesystem.ErrLocked) {
			return running, err
		}
		select {
		case <-ctx.Done():
			return running, ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// committed fails unless the journal has the settlement.
func committed(dir string, s journal.Settlement) error {
	h, err := layout.ReadJournal(dir)
	if err != nil {
		return err
	}
	if a := h.Latest().History.Accepted; a == nil || !a.Time.Equal(s.Time) {
		return errors.New("another process is accepting findings at the same time; try again")
	}
	return nil
}
