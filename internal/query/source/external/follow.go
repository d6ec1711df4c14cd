package external

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// lateWriteWait is how long a renamed file stays open without growing, for the writers that have yet to reopen the log.
// It is limited because an open file keeps its disk space after it is deleted.
const lateWriteWait = time.Minute

// A follower reads a file as it grows, and across its rotations.
type follower struct {
	*externalReader
	path      string
	rotations int      // gives each file a run of its own
	backups   []backup // those that existed when current was opened

	current  followedFile // zero until the log has an active file
	previous followedFile // zero unless a renamed file may still grow
	unused   os.FileInfo  // the empty file that has taken the name of current, if any
}

// A followedFile is a file that is polled.
type followedFile struct {
	*externalFile
	active *activeText
	grewAt time.Time
}

func (r *follower) run(ctx context.Context) error {
	defer func() {
		r.current.active.close()
		r.previous.active.close()
	}()
	err := r.readExisting(ctx)
	for err == nil {
		err = r.pause(source.PollEvery)
		if err == nil {
			err = r.poll(ctx)
		}
	}
	return err
}

func (r *follower) readExisting(ctx context.Context) (err error) {
	r.backups, r.current.active, err = listLog(r.path)
	if err != nil {
		return err
	}
	for _, b := range r.backups {
		if err := r.readFile(ctx, r.newFile(b.File, b.Path, 0)); err != nil {
			return err
		}
	}
	if r.current.active == nil {
		return nil
	}
	return r.begin(ctx, r.current.active)
}

// begin makes a file the current one, and shows what it has.
func (r *follower) begin(ctx context.Context, active *activeText) error {
	r.current = r.newFollowedFile(active)
	r.unused = nil
	if len(active.prefix) == 0 { // poll must look for new backups first
		return nil
	}
	if err := r.feedFirst(ctx, r.current.externalFile); err != nil {
		return err
	}
	r.current.parser.StopBuffering()
	r.current.parser.Flush()
	return r.err
}

func (r *follower) newFollowedFile(active *activeText) followedFile {
	f := r.newFile(logfile.File{File: layout.File{Path: r.path, ActiveHandle: active.handle}}, r.path, r.rotations)
	f.text = active
	return followedFile{externalFile: f, active: active, grewAt: time.Now()}
}

// poll shows what was written since the last call.
func (r *follower) poll(ctx context.Context) error {
	named, statErr := os.Stat(r.path) // before reading, so that the read includes the last writes before a rotation
	if err := r.pollPrevious(ctx); err != nil {
		return err
	}
	active := r.current.active
	if active == nil {
		if statErr != nil {
			return nil
		}
		return r.catchUp(ctx)
	}
	keepsName := statErr == nil && os.SameFile(named, active.info)
	if keepsName && len(active.prefix) == 0 {
		if isUnchanged(named, active.info) {
			return nil
		}
		active.truncated = true // perhaps: an empty file does not show whether it was filled, copied and truncated
	}
	if err := r.readMore(ctx, &r.current); err != nil || statErr != nil {
		return err
	}
	switch {
	case active.truncated, !keepsName && !isUnchanged(named, r.unused):
		return r.catchUp(ctx)
	case keepsName:
		active.info = named
	}
	return nil
}

func isUnchanged(now, before os.FileInfo) bool {
	return os.SameFile(now, before) && now.Size() == before.Size() && now.ModTime().Equal(before.ModTime())
}

func (r *follower) readMore(ctx context.Context, f *followedFile) error {
	before := f.bytesRead
	f.modTime = time.Now()
	if err := r.feed(ctx, f.externalFile); err != nil {
		return err
	}
	f.parser.StopBuffering()
	if f.bytesRead > before {
		f.grewAt = time.Now()
	} else { // flush only when idle, since a stack trace may be half written
		f.parser.Flush()
	}
	return r.err
}

func (r *follower) pollPrevious(ctx context.Context) error {
	if r.previous.active == nil {
		return nil
	}
	if err := r.readMore(ctx, &r.previous); err != nil || time.Since(r.previous.grewAt) < lateWriteWait {
		return err
	}
	return r.closePrevious()
}

func (r *follower) closePrevious() error {
	f := r.previous
	if f.active == nil {
		return nil
	}
	r.previous = followedFile{}
	f.active.close()
	return r.finishFile(f.externalFile, nil)
}

// catchUp goes from the current file to the active one, through the files that were rotated in between.
func (r *follower) catchUp(ctx context.Context) error {
	backups, next, err := listLog(r.path)
	if err != nil || next == nil {
		return err
	}
	own, between := newBackups(r.backups, backups, r.current.active)
	renamed := r.current.active != nil && !r.current.active.truncated
	if renamed && len(between) == 0 && next.info.Size() == 0 { // the writer may not have reopened the log yet
		r.unused = next.info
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
		if err := r.readBackup(ctx, r.newFile(b.File, r.path, r.rotations)); err != nil {
			return err
		}
		r.rotations++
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

// leaveCurrent shows the rest of the current file. If that was truncated, the rest is in its backup, own.
func (r *follower) leaveCurrent(ctx context.Context, own *backup) (err error) {
	f := r.current
	if f.active.truncated && own != nil {
		f.File = own.File
		err = r.readBackup(ctx, f.externalFile)
	} else {
		err = r.finishFile(f.externalFile, r.feed(ctx, f.externalFile))
	}
	if err != nil {
		return err
	}
	if f.bytesRead > 0 {
		r.rotations++
	}
	r.current = followedFile{}
	if f.active.truncated {
		f.active.close()
		return nil
	}
	err = r.closePrevious()
	r.previous = r.newFollowedFile(f.active)
	r.rotations++
	return err
}

// reportNoBackup reports that the file that was followed is not among the backups, so the next ones may be gone too.
func (r *follower) reportNoBackup(left *activeText, hasNewerBackups bool) error {
	switch {
	case left.truncated && len(left.prefix) == 0:
		return nil
	case hasNewerBackups:
		return r.ShowNote("records may be missing here: backups of " + r.path + " were deleted while the reader was behind")
	case left.truncated:
		return source.ShowInfo(r.Show, r.path+" was truncated, and no copy was found; any lines that were not yet read are missing")
	case isNewestRenamed(r.path, left.info):
		return nil
	}
	return source.ShowInfo(r.Show, r.path+" was replaced, and no backup was recognised; if that happened more than once, records are missing")
}
