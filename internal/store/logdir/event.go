package logdir

// Event is one thing that a person should know. Which fields are set depends on the kind.
type Event struct {
	Kind     EventKind
	Path     string // the file or directory
	Kept     string // where something was kept aside, or where a renamed file is now
	Expected int64  // bytes that were committed
	Found    int64  // bytes that are there
	Detail   string // what else is known, as a sentence
	Err      error
	// Missing: committed records are or may be gone, and neither retention nor logrotate explains it.
	Missing bool
}

// EventKind says what happened.
type EventKind string

// The kinds of events.
const (
	// Damaged: a log file has not the bytes that were committed. It is taken as it is.
	Damaged EventKind = "log file damaged"
	// JournalDamaged: the journal could not be read.
	JournalDamaged EventKind = "journal damaged"
	// Rebuilt: the table of runs was made anew from the log files.
	Rebuilt EventKind = "run table rebuilt"
	// KeptAside: bytes were cut off a log file, and are in a file of their own.
	KeptAside EventKind = "end of a log file kept aside"
	// WentBack: commits were taken back, because not all of their bytes had got to the disk.
	WentBack EventKind = "went back to an older commit"
	// Renamed: someone else renamed the file.
	Renamed EventKind = "log file renamed by someone else"
	// Deleted: someone else deleted the file.
	Deleted EventKind = "log file deleted by someone else"
	// FilesMissing: files of the catalog are gone, and not by retention.
	FilesMissing EventKind = "log files missing"
	// Emptied: someone else made the file shorter (copytruncate).
	Emptied EventKind = "log file shortened by someone else"
	// Appended: someone else wrote into the file.
	Appended EventKind = "log file written by someone else"
	// DirectoryLost: the directory is gone, or another is in its place. It is made anew.
	DirectoryLost EventKind = "log directory lost"
	// RotationPostponed: another program has the file open, and on Windows that can prevent a rename.
	RotationPostponed EventKind = "rotation postponed"
	// HousekeepingFailed: a rotated file could not be compressed or removed.
	HousekeepingFailed EventKind = "housekeeping failed"
)

// Fields are what the event says besides its kind, as keys and values in turn.
func (e Event) Fields() []any {
	var fields []any
	for _, f := range []struct{ key, value string }{{"path", e.Path}, {"kept", e.Kept}, {"detail", e.Detail}} {
		if f.value != "" {
			fields = append(fields, f.key, f.value)
		}
	}
	if e.Expected != e.Found {
		fields = append(fields, "expected", e.Expected, "found", e.Found)
	}
	if e.Err != nil {
		fields = append(fields, "error", e.Err)
	}
	return fields
}
