package verify

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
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
	type buffer struct {
		path    string
		stats   ring.Stats
		waiting uint64
	}
	var buffers []buffer
	for _, dir := range layout.BufferDirs(d.path) {
		entries, _ := os.ReadDir(dir) // only an embedded master has them
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			if strings.Contains(e.Name(), ring.Suffix+".damaged") {
				d.unproven("the damaged buffer file %s was set aside with its records", path)
			}
			if !strings.HasSuffix(path, ring.Suffix) {
				continue
			}
			info, stats, err := ring.Glance(path)
			if err == nil {
				buffers = append(buffers, buffer{path, stats, min(stats.Held, less(stats.Last, accounts[info.Identity.Run].last))})
			} else if !d.running && !errors.Is(err, ring.ErrUnfinished) {
				d.unproven("%v", err)
			}
		}
	}
	for _, b := range buffers {
		if b.waiting > 0 && !(d.running && moves(ctx, b.path, b.stats)) {
			d.findings = append(d.findings, verdict.Finding{Cause: verdict.Undelivered, Count: b.waiting, Detail: "in " + b.path})
		}
	}
}

// moves reports whether a buffer releases records before ctx ends: then they are only on their way.
func moves(ctx context.Context, path string, was ring.Stats) bool {
	for {
		if _, now, err := ring.Glance(path); err != nil || now.Admitted-now.Held != was.Admitted-was.Held {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(20 * time.Millisecond):
		}
	}
}
