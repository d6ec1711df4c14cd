package external

import (
	"context"
	"errors"
	"os"

	"github.com/logbraid/logbraid/internal/query/source"
)

// catchUp goes from the current file to the active one, through the files that were rotated in between.
func (r *follower) catchUp(ctx context.Context) error {
	backups, next, err := listLog(r.path)
	if err != nil || next == nil {
		return err
	}
	own, between := newBackups(r.backups, backups, r.current.active)
	renamed := r.current.active != nil && !r.current.active.stale
	if renamed && len(between) == 0 && next.info.Size() == 0 { // the writer may not have reopened the log yet
		r.replacement = next.info
		next.close()
		return nil
	}
	r.backups = backups
	if err := r.readRotated(ctx, own, between); err != nil {
		next.close()
		return err
	}
	return r.begin(ctx, next)
}

// readRotated shows the rest of the current file, whose backup is own, and then the files in between.
func (r *follower) readRotated(ctx context.Context, own *backup, between []backup) error {
	for i := range between { // open all first, since rotation goes on while the output is blocked
		if handle, done, err := between[i].Open(); err == nil { // readFile reports the error
			defer done()
			between[i].ActiveHandle = handle
		}
	}
	if active := r.current.active; active != nil {
		if err := r.leaveCurrent(ctx, own); err != nil {
			return err
		}
		if own == nil {
			if err := r.reportNoBackup(active, len(between) > 0); err != nil {
				return err
			}
		}
	}
	for _, b := range between {
		if err := r.readBackup(ctx, r.newRun(b.File)); err != nil {
			return err
		}
	}
	return nil
}

// readBackup is readFile, but goes on after a backup that the rotator has made private.
func (r *follower) readBackup(ctx context.Context, f *externalFile) error {
	err := r.readFile(ctx, f)
	if r.err == nil && errors.Is(err, os.ErrPermission) {
		return r.ShowNote("records may be missing here: " + err.Error())
	}
	return err
}

// leaveCurrent shows the rest of the current file, whose backup is own. A renamed file stays open as the previous one.
func (r *follower) leaveCurrent(ctx context.Context, own *backup) error {
	f := r.current
	if err := r.readRest(ctx, f, own); err != nil {
		return err
	}
	if f.bytesRead == 0 { // reuse its run, so that the first file with text has the same run as in a plain read
		r.runs--
	}
	r.current = followedFile{}
	if f.active.stale {
		f.active.close()
		return nil
	}
	err := r.closePrevious()
	r.previous = r.newFollowedFile(f.active)
	return err
}

// readRest reads f to its end, and finishes it. If f is stale, the rest is in its backup, own, unless that is nil.
func (r *follower) readRest(ctx context.Context, f followedFile, own *backup) error {
	if f.active.stale && own != nil {
		f.File = own.File
		return r.readBackup(ctx, f.externalFile)
	}
	return r.finishFile(f.externalFile, r.feed(ctx, f.externalFile))
}

// reportNoBackup reports that the file that was followed is not among the backups, so the next ones may be gone too.
func (r *follower) reportNoBackup(left *activeText, hasNewerBackups bool) error {
	switch {
	case left.stale && len(left.prefix) == 0: // it was empty, so it need not have a backup
		return nil
	case hasNewerBackups:
		return r.ShowNote("records may be missing here: backups of " + r.path + " were deleted while the reader was behind")
	case left.stale:
		return source.ShowInfo(r.Show, r.path+" was truncated, and no copy was found; any lines that were not yet read are missing")
	case isNewestRenamed(r.path, left.info):
		return nil
	}
	return source.ShowInfo(r.Show, r.path+" was replaced, and no backup was recognised; if that happened more than once, records are missing")
}
