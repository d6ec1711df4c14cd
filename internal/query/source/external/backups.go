package external

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	// prefixSize is how much of its text identifies a file after it was renamed, copied or compressed. The first line is not
	// enough, since it may be a header.
	prefixSize = 4 << 10
	// maxListings bounds the attempts to list a log between two of its rotations.
	maxListings = 10
)

// A backup is a rotated file, as a follower has listed it.
type backup struct {
	logfile.File
	info   os.FileInfo
	prefix []byte
}

// listLog returns the backups of a log in the order of their names, and its active file or nil. The caller closes that.
func listLog(path string) (backups []backup, active *activeText, err error) {
	for attempt := 1; ; attempt++ {
		backups, active, err = listLogOnce(path)
		if err != nil || active == nil {
			return backups, nil, err
		}
		if layout.SameFile(path, active.handle) || attempt == maxListings {
			return backups, active, nil
		}
		active.close()
	}
}

func listLogOnce(path string) (backups []backup, active *activeText, err error) {
	all, _, err := listDistinct(path) // only the active file is open
	for _, f := range all {
		if f.ActiveHandle != nil {
			active, err = newActiveText(f.ActiveHandle)
		} else if b := describeBackup(f); b.info != nil {
			backups = append(backups, b)
		}
	}
	return backups, active, err
}

// listDistinct is [logfile.List] without a second name of the active file. With rotatelogs or cronolog, path is a link to a file
// that is named like a backup.
func listDistinct(path string) (all []logfile.File, done func(), err error) {
	all, done, err = logfile.List(path)
	if len(all) == 0 || all[len(all)-1].ActiveHandle == nil {
		return all, done, err
	}
	active := all[len(all)-1].ActiveHandle
	distinct := slices.DeleteFunc(all, func(f logfile.File) bool {
		// If it has lost its first name, it was only just rotated, and f is the file that had its new name before.
		return f.ActiveHandle == nil && layout.SameFile(f.Path, active) && layout.SameFile(path, active)
	})
	return distinct, done, err
}

// describeBackup leaves info nil if the file is gone. Reading the file reports any other error.
func describeBackup(f logfile.File) backup {
	b := backup{File: f}
	handle, release, err := f.Open()
	if errors.Is(err, os.ErrNotExist) {
		return b
	} else if err != nil {
		b.info, _ = os.Stat(f.Path)
		return b
	}
	defer release()
	b.info, _ = handle.Stat()
	f.ActiveHandle = handle
	if text, done, err := f.OpenText(); err == nil {
		defer done()
		b.prefix, _ = io.ReadAll(io.LimitReader(text, prefixSize))
	}
	return b
}

// continues reports whether the backup begins with the prefix of a file that was not empty.
func (b backup) continues(prefix []byte) bool {
	return len(prefix) > 0 && bytes.HasPrefix(b.prefix, prefix)
}

// isSame reports whether two listings have found the same backup, perhaps renamed or compressed. Blank prefixes are all alike, so
// there the modification time decides.
func (b backup) isSame(other backup) bool {
	sameTime := !b.modifiedBefore(other.info.ModTime()) && !other.modifiedBefore(b.info.ModTime())
	return bytes.Equal(b.prefix, other.prefix) && (sameTime || !isBlank(b.prefix))
}

func (b backup) modifiedBefore(t time.Time) bool {
	if b.info.ModTime().Nanosecond() == 0 { // some compressors keep only the seconds
		t = t.Truncate(time.Second)
	}
	return b.info.ModTime().Before(t)
}

// newBackups compares two listings. It returns the backup that the followed file has become, or nil, and the other new ones,
// oldest first. followed is nil if the log had no active file.
func newBackups(before, now []backup, followed *activeText) (own *backup, others []backup) {
	list := oldestFirst(now)
	if followed == nil {
		list.removeKnown(before)
		return nil, list
	}
	if !followed.stale { // it was renamed
		own = list.take(func(b backup) bool { return os.SameFile(b.info, followed.info) })
	}
	list.removeKnown(before)
	list = slices.DeleteFunc(list, func(b backup) bool { return b.modifiedBefore(followed.info.ModTime()) })
	if own == nil { // it was copied or compressed
		own = list.take(func(b backup) bool { return b.continues(followed.prefix) })
	}
	return own, list
}

// A backupList holds the backups that are not yet identified, oldest first.
type backupList []backup

// oldestFirst sorts by modification time. Names do not show age: logrotate gives the newest backup the lowest number, and
// Log4j 2 the highest.
func oldestFirst(backups []backup) backupList {
	list := slices.Clone(backups)
	slices.SortStableFunc(list, func(a, b backup) int { return a.info.ModTime().Compare(b.info.ModTime()) })
	return list
}

// take removes the oldest match and returns it, or nil.
func (l *backupList) take(match func(backup) bool) *backup {
	i := slices.IndexFunc(*l, match)
	if i < 0 {
		return nil
	}
	found := (*l)[i]
	*l = slices.Delete(*l, i, i+1)
	return &found
}

// removeKnown removes the backups of an earlier listing, whatever their names are now.
func (l *backupList) removeKnown(known []backup) {
	for _, old := range known {
		same := l.take(old.isSame)
		if same == nil && !isBlank(old.prefix) {
			l.take(func(b backup) bool { return b.continues(old.prefix) }) // it has got late writes
		}
	}
}

// isNewestRenamed reports whether a file is still in the directory of the log at path, and is newer than all other backups
// whose names differ from its own only in numbers. It is for names that are not recognized as a backup's.
func isNewestRenamed(path string, file os.FileInfo) bool {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	entries, _ := os.ReadDir(filepath.Dir(path))
	var ownShape string
	recentShapes := map[string]bool{}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil || e.Name() == filepath.Base(path) {
			continue
		}
		shape := stampPattern.ReplaceAllString(e.Name(), "0")
		if os.SameFile(info, file) {
			ownShape = shape
		} else if !info.ModTime().Before(file.ModTime()) {
			recentShapes[shape] = true
		}
	}
	return ownShape != "" && !recentShapes[ownShape]
}
