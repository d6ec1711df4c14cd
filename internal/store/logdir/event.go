package logdir

import "errors"

// An Event is something that the operator should know about. Which fields are set depends on the kind.
type Event struct {
	Kind         EventKind
	Path         string // the file or directory
	NewPath      string // where data was quarantined, or the new path of a renamed file
	ExpectedSize int64  // bytes that were committed
	ActualSize   int64  // bytes that are in the file
	Detail       string // further information, as a sentence
	Err          error
	// RecordsMissing is set if committed records are or may be gone, and neither retention nor logrotate explains it.
	RecordsMissing bool
	// FollowsDeleted is set in a FilesMissing event that is only about the file of a Deleted event just before.
	FollowsDeleted bool
}

// EventKind identifies what happened.
type EventKind string

// The kinds of events.
const (
	// Damaged: a log file does not contain the committed bytes. It is kept as it is.
	Damaged EventKind = "log file damaged"
	// JournalDamaged: the journal could not be read.
	JournalDamaged EventKind = "journal damaged"
	// Rebuilt: the run table was rebuilt from the log files.
	Rebuilt EventKind = "run table rebuilt"
	// Quarantined: bytes were truncated from a log file, and saved in a separate file.
	Quarantined EventKind = "end of a log file kept aside"
	// CommitsRolledBack: commits were rolled back, because some of their bytes had not reached the disk.
	CommitsRolledBack EventKind = "went back to an older commit"
	// Renamed: another process renamed the file.
	Renamed EventKind = "log file renamed by someone else"
	// Deleted: another process deleted the file.
	Deleted EventKind = "log file deleted by someone else"
	// FilesMissing: files in the catalog are gone, and retention did not delete them.
	FilesMissing EventKind = "log files missing"
	// Truncated: another process truncated the file, as logrotate's copytruncate does.
	Truncated EventKind = "log file shortened by someone else"
	// ExternalWrite: another process wrote to the file.
	ExternalWrite EventKind = "log file written by someone else"
	// DirectoryLost: the directory is gone or was replaced. It is set up again at the same path.
	DirectoryLost EventKind = "log directory lost"
	// RotationPostponed: the file cannot be renamed; see filesystem.RenameBlocked.
	RotationPostponed EventKind = "rotation postponed"
	// RetentionSkipped: retention keeps expired files, because it cannot show that the handler wrote them.
	RetentionSkipped EventKind = "retention skipped a file"
	// SizeExceeded: retention keeps a file although a size limit is exceeded; see sizeLimit.
	SizeExceeded EventKind = "log exceeds its size limit"
	// HousekeepingFailed: a rotated file could not be compressed or removed.
	HousekeepingFailed EventKind = "housekeeping failed"
)

// Fields returns the event's details, without its kind, as alternating keys and values.
func (e Event) Fields() []any {
	var fields []any
	for _, f := range []struct{ key, value string }{{"path", e.Path}, {"kept", e.NewPath}, {"detail", e.Detail}} {
		if f.value != "" {
			fields = append(fields, f.key, f.value)
		}
	}
	if e.ExpectedSize != e.ActualSize {
		fields = append(fields, "expected", e.ExpectedSize, "found", e.ActualSize)
	}
	if e.Err != nil {
		fields = append(fields, "error", e.Err)
	}
	return fields
}

var (
	// ErrDirectoryLost is returned while the log directory is gone or replaced by another.
	ErrDirectoryLost = errors.New("log directory lost")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("log directory is closed")
	// ErrReservedName is returned by OpenFile for a name that the Dir uses itself, such as app.log.000001.
	ErrReservedName = errors.New("name is reserved for rotated files")
	// ErrOutsideDir is returned by OpenFile for a path that is not below the directory.
	ErrOutsideDir = errors.New("not below the log directory")
)
