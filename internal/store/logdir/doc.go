// Package logdir is the end of the pipeline: a directory of log files that is owned by a single writer.
//
// A log is an active file, such as app.log, together with its rotated files. Each of those files is one generation of the
// log.
//
//	dir.go      Dir: open, lock, recover, close
//	options.go  Options, FileOptions and the fsync policy
//	event.go    the events that a Dir reports; sentinel errors
//
// # Commits
//
// Records of many workers are appended to several files and committed together, in this order:
//
//	commit.go   Commit, which drives the steps below
//	journal.go  append one entry: each run's progress, each file's new byte range, and that range's checksum
//	file.go     append the bytes to the log files; mode and owner of new files
//	sync.go     with FSYNC=always, sync the files and the journal concurrently
//
// Commit then returns, and the caller may acknowledge the records. With FSYNC=1s the same sync follows in the background
// within a second.
//
// # Rotation and retention
//
// A file's generation is the number that it gets when it is rotated.
//
//	rotate.go        when a file is rotated
//	rotated_name.go  its new name, with or without a date
//	check.go         once a second: rotation by time, and detection of external changes
//	change.go        rotating and creating files, between two commits
//	stage.go         commits that are larger than the rotation size
//	listing.go       finding a log's rotated files
//	retention.go     deciding which rotated files to delete, also on a full disk
//	size_limit.go    what a size limit deletes; waiting for compression
//	keep.go          one limit for several logs: their rotation, and their shared size
//	fractions.go     the fractions of a limit at which retention acts, and why
//	sweep.go         the periodic pass over all logs, including those of paths with placeholders
//	owner.go         deciding which handler wrote a log, if any
//	skipped.go       the warnings, each given once, about files that retention keeps
//	housekeeper.go   compressing and deleting rotated files in the background
//	compress.go      the steps of one compression
//	forms.go         a rotated file that exists both plain and as an archive
//	usage.go         the size of all logs, and the time of the oldest record
//	audit.go         comparing the journal's catalog with the directory; dating and expiring findings
//
// # The journal
//
// .logbraid/journal is JSON lines (package journal), so it can be read with cat. Its first entry is a snapshot of the whole
// state, all of which was on disk when the journal was created. Later entries add commits. An entry's "synced" field is the
// last entry known to be on disk together with its bytes.
//
// # Recovery
//
// One procedure handles a kill, a power cut, a full disk and a failed fsync. It starts from the state that is known to be on
// disk, applies later commits as long as their bytes are in the files, and truncates the rest. A commit's entry is written
// before its bytes, so recovery knows which bytes an interrupted commit may have left. If it has to truncate any other
// bytes, it first saves a copy. Lines that another program has appended to a text file stay.
//
// This works because only appends happen between two syncs. Creating a file, rotating one and replacing the journal all sync
// everything first.
//
//	recover.go         find the last valid commit, and truncate the files to it
//	room.go            find out whether a full disk has room again
//	locate.go          find a file that was rotated or renamed
//	quarantine.go      save truncated bytes as NAME.damaged-N
//	rebuild.go         rebuild a journal that is missing, damaged, stale or of another version from the log files
//	rebuild_staged.go  during a rebuild, finish or discard an interrupted commit of stage.go
package logdir
