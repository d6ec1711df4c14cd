package marks

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	maxEntries  = 1000 // as many as a groups.Set has groups
	lockTimeout = 30 * time.Second
)

// The state directory decides who may use the files. Whoever writes them, the collector's user must still be able to, so these
// modes ignore the umask.
const (
	fileMode fs.FileMode = 0o644
	lockMode fs.FileMode = 0o666
)

// Mute stops the alerts of a group until a time, at the levels that it has now. It replaces an earlier mute.
// If it had to replace a damaged file, replaced describes the damage.
func Mute(ctx context.Context, dir string, g *groups.Group, until time.Time) (replaced, err error) {
	if g.App == layout.OwnApp && strings.HasPrefix(g.Text, wire.MsgOutage) {
		return nil, fmt.Errorf("group %s is an outage, which cannot be muted", g.ID)
	}
	return add(ctx, dir, Entry{ID: g.ID, App: g.App, Group: g.Identity(), Until: until.UTC(), Levels: g.Levels()})
}

// Resolve notes that a group is fixed as of now, and ends its mute. Its results are those of [Mute].
func Resolve(ctx context.Context, dir string, g *groups.Group) (replaced, err error) {
	return add(ctx, dir, Entry{ID: g.ID, App: g.App, Group: g.Identity()})
}

func add(ctx context.Context, dir string, e Entry) (replaced, err error) {
	held, err := lock(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer held.Close()
	defer filesystem.PlainLock.Unlock(held)
	entries, err := Load(dir)
	if errors.Is(err, statefile.ErrDamaged) { // otherwise nothing could be muted until the user deletes the file
		replaced = err
	} else if err != nil {
		return nil, err
	}
	e.At = time.Now().UTC()
	entries, err = withEntry(entries, e)
	if err != nil {
		return nil, err
	}
	path := layout.StatePath(dir, layout.MarksFile)
	if err := statefile.SaveJSON(path, file{fileVersion, entries}, fileMode); err != nil {
		return nil, err
	}
	if f, err := filesystem.Open(path); err == nil {
		setMode(f, fileMode)
		f.Close()
	}
	return replaced, nil
}

// setMode leaves a file alone that was opened through a symbolic link, since root may be at work in another user's directory.
func setMode(f *os.File, mode fs.FileMode) {
	if isOwnName, _ := filesystem.IsAtPath(f, f.Name()); isOwnName {
		_ = f.Chmod(mode) // only its owner may, and some file systems have no modes
	}
}

// withEntry appends an entry, and removes those that it replaces. A mute replaces no resolve, which may still have to alert.
// If there are too many, it removes the oldest that mutes nothing.
func withEntry(entries []Entry, e Entry) ([]Entry, error) {
	entries = slices.DeleteFunc(entries, func(old Entry) bool { return e.Group.Covers(old.Group) && (old.isMute() || !e.isMute()) })
	if len(entries) >= maxEntries {
		i := slices.IndexFunc(entries, func(old Entry) bool { return !old.Status().IsMuted(e.At) })
		if i < 0 {
			return nil, fmt.Errorf("%d groups are muted, which is the limit; resolve one of them first", len(entries))
		}
		entries = slices.Delete(entries, i, i+1)
	}
	return append(entries, e), nil
}

// lock waits until no other command changes the file. The kernel releases the lock of a command that is killed.
func lock(ctx context.Context, dir string) (*os.File, error) {
	f, err := filesystem.OpenFile(layout.StatePath(dir, layout.MarksLockFile), os.O_CREATE|os.O_RDWR, fileMode)
	if err != nil {
		return nil, err
	}
	setMode(f, lockMode)
	ctx, cancel := awake.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for {
		locked, err := filesystem.PlainLock.Try(f, true)
		if locked {
			return f, nil
		}
		if err != nil || !backoff.Wait(ctx, 10*time.Millisecond) {
			f.Close()
			return nil, fmt.Errorf("wait for another mute or resolve to release %s: %w", f.Name(), errors.Join(err, ctx.Err()))
		}
	}
}
