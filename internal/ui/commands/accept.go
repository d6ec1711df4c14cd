package commands

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/collector"
)

// commitTimeout is how long a running collector may take to commit a settlement. It polls for one every second.
const commitTimeout = 10 * time.Second

// AcceptFindings verifies dirs as one log, accepts the findings on behalf of by, and returns the report of a new verification.
// changed is false if there was nothing to accept. It works with or without a running collector.
// Without one, it first recovers the directory as a start would, but writes only to the JSON files.
func AcceptFindings(ctx context.Context, dirs []string, by, reason string, o verify.Options) (_ *verify.Report, changed bool, err error) {
	// Without a running collector, the first round also recovers the directory. The same damage may then appear as a
	// different finding, so a second round follows.
	const maxRounds = 2
	for range maxRounds {
		r, err := verify.Check(ctx, dirs, o)
		if err != nil {
			return r.Report, changed, err
		}
		settlements, err := r.Settlements(ctx, verdict.Acceptance{Time: time.Now().UTC(), By: by, Reason: reason})
		if err != nil || len(settlements) == 0 {
			return r.Report, changed, err
		}
		if err := checkAreLogs(dirs); err != nil {
			return nil, changed, err
		}
		anyRunning := false
		for _, dir := range slices.Sorted(maps.Keys(settlements)) {
			running, err := commitSettlement(ctx, dir, settlements[dir])
			if err != nil {
				return nil, changed, fmt.Errorf("accept the findings of %s: %w", dir, err)
			}
			changed = true
			anyRunning = anyRunning || running
		}
		if anyRunning { // a further finding may be a new one, which the user has not seen
			break
		}
	}
	r, err := verify.Check(ctx, dirs, o)
	return r.Report, changed, err
}

// checkAreLogs refuses a directory of other JSON files, before any state is created in it.
func checkAreLogs(dirs []string) error {
	for _, dir := range dirs {
		if _, err := os.Stat(layout.StatePath(dir)); err == nil {
			continue
		}
		if _, err := layout.FindOwnLog(dir); err != nil {
			return fmt.Errorf("accept the findings of %s: %w", dir, err)
		}
	}
	return nil
}

// commitSettlement submits a settlement and waits until it is in the directory's journal and log.
func commitSettlement(ctx context.Context, dir string, s journal.Settlement) (running bool, err error) {
	path := layout.StatePath(dir, layout.SettlementFile)
	if err := filesystem.MkdirAll(layout.StatePath(dir), 0o700); err != nil {
		return false, err
	}
	if err := statefile.SaveJSON(path, s, statefile.ModePrivate); err != nil {
		return false, err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(path) // a later start must not accept what was reported as failed
		}
	}()
	for end := time.Now().Add(commitTimeout); ; {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return running, checkCommitted(dir, s)
		}
		if time.Now().After(end) {
			return running, errors.New(
				"timed out waiting for its collector, which cannot write or is too old for --accept; stop it and try again")
		}
		if _, held := filesystem.ReadLockHolder(layout.StatePath(dir, layout.LockFile)); held {
			running = true
		} else if err := collector.Recover(ctx, dir); err == nil {
			return running, checkCommitted(dir, s)
		} else if !errors.Is(err, filesystem.ErrLocked) {
			return running, err
		}
		if !backoff.Wait(ctx, 50*time.Millisecond) {
			return running, ctx.Err()
		}
	}
}

// checkCommitted returns an error unless the journal has the settlement.
func checkCommitted(dir string, s journal.Settlement) error {
	h, err := layout.ReadJournal(dir)
	if err != nil {
		return err
	}
	if a := h.ApplyAll().VerdictHistory.Accepted; a == nil || !a.Time.Equal(s.Time) {
		return errors.New("another process is accepting findings at the same time; try again")
	}
	return nil
}
