package verify

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/worker/ring"
)

// stuckAfter is how long a buffer may release nothing while a collector runs.
const stuckAfter = 3 * time.Second

// checkBuffers counts the records in the directory's buffer files that no journal has.
func (d *directory) checkBuffers(ctx context.Context, accounts map[string]account) {
	ctx, cancel := context.WithTimeout(ctx, stuckAfter)
	defer cancel()
	var files []ring.Listed
	for _, dir := range layout.BufferDirs(d.path) {
		listed, _ := ring.List(dir, "") // only an embedded master has them
		files = append(files, listed...)
	}
	for _, f := range files {
		if f.Err != nil {
			if errors.Is(f.Err, ring.ErrSetAside) || !d.running && !errors.Is(f.Err, ring.ErrUnfinished) {
				d.unproven("%v", f.Err)
			}
			continue
		}
		waiting := min(f.Stats.Held, less(f.Stats.Last, accounts[f.Info.Identity.Run].last))
		if waiting > 0 && !(d.running && moves(ctx, f)) {
			d.findings = append(d.findings, verdict.Finding{Cause: verdict.Undelivered, Count: waiting, Detail: "in " + f.Path})
		}
	}
}

// moves reports whether a buffer releases records before ctx ends: then they are only on their way.
func moves(ctx context.Context, f ring.Listed) bool {
	for {
		if f.Remaining() < f.Stats.Held {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(20 * time.Millisecond):
		}
	}
}
