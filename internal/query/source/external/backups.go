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
// oldest first. Names do not show their age: logrotate gives the newest the lowest number, and Log4j 2 the highest.
func newBackups(before, now []backup, followed *activeText) (own *backup, others []backup) {
	others = slices.Clone(now)
	slices.SortStableFunc(others, func(a, b backup) int { return a.info.ModTime().Compare(b.info.ModTime()) })
	take := func(match func(backup) bool) *backup {
		i := slices.IndexFunc(others, match)
		if i < 0 {
			return nil
		}
		found := others[i]
		others = slices.Delete(others, i, i+1)
		return &found
	}
	if followed != nil && !followed.truncated {
		own = take(func(b backup) bool { return os.SameFile(b.info, followed.info) })
	}
	for _, old := range before {
		if take(old.isSame) == nil && !isBlank(old.prefix) {
			take(func(b backup) bool { return b.continues(old.prefix) }) // it has got late writes
		}
	}
	if followed == nil {
		return nil, others
	}
	others = slices.DeleteFunc(others, func(b backup) bool { return b.modifiedBefore(followed.info.ModTime()) })
	if own == nil {
		own = take(func(b backup) bool { return b.continues(followed.prefix) })
	}
	return own, others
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
