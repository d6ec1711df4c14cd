package verify

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/undelivered"
)

// checkBuffers counts the records in the directory's buffer files that none of the journals has.
func (d *directory) checkBuffers(ctx context.Context, all []*directory) {
	var patience time.Duration
	if d.running {
		patience = undelivered.Patience
	}
	stuck, unreadable := undelivered.Find(ctx, d.path, func(id string) (furthest journal.Run) {
		for _, d := range all {
			if r := d.state.Runs[id]; r.Last > furthest.Last {
				furthest = r
			}
		}
		return furthest
	}, patience)
	for _, b := range stuck {
		for _, f := range b.Findings() {
			d.addFinding(b.Key(), f)
		}
	}
	for _, f := range ring.Readable(layout.BufferDirs(d.path), "") {
		if !d.running && (f.Stats.Sealed || f.Owned()) {
			d.outlived = append(d.outlived, f.Info.Identity.Run)
		}
	}
	for _, f := range unreadable {
		var isFinding bool
		if errors.Is(f.Err, ring.ErrSetAside) {
			isFinding = !d.expired(f.Path)
		} else {
			isFinding = !d.running && !errors.Is(f.Err, ring.ErrUnfinished)
		}
		if isFinding {
			d.unproven(filepath.Base(f.Path), "%v", f.Err)
		}
	}
}

// expired reports whether a file was last written before the retained log begins.
func (d *directory) expired(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.ModTime().UnixMilli() <= layout.Horizon(d.state, d.outputs)
}
