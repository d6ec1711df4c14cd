// Package logdir is the end of the pipeline: one directory of log files that one writer owns.
//
// # A commit
//
// Records of many workers are appended to several files and committed together:
//
//	commit.go   the order of what follows
//	journal.go  one line: which runs are how far, which bytes of which files are new, and their checksum
//	file.go     the bytes themselves
//	sync.go     FSYNC=always: files and journal are forced to the disk, at the same time
//
// Then Commit returns, and the caller may answer the workers. With FSYNC=1s the same sync follows within a second,
// in the background.
//
// # Rotation
//
// A file's generation is the number that it gets when it is rotated.
//
//	rotate.go   when a file is rotated, and what it is called then
//	check.go    once a second: rotation by time, and what others did to the files
//	change.go   rotation and new files, between two commits
//	stage.go    a commit that is larger than a file may be
//	keeper.go   rotated files are compressed, and deleted when retention.go says so
//	audit.go    the journal's catalog of rotated files against what is there
//
// # The journal
//
// .logbraid/journal is JSON lines (package journal); read it with cat. It begins with everything that was known when it was made, all of
// that on the disk. Each line behind that adds a commit. A line says how far the disk was known to be ("synced").
//
// # Recovery
//
// There is one way back, for a kill, a power cut, a full disk and a failed fsync (recover.go): begin with what is on the
// disk for certain, apply the later commits as long as their bytes are in the files, and cut off the rest. Since
// a commit's line is written before its bytes, recovery knows which bytes an interrupted commit may have left. What else
// is cut off is kept aside.
//
// This works because only appends happen between two syncs. Whatever else there is to do with files (a new one, a rotation, a new
// journal) syncs everything first (change.go).
//
// A journal that is missing, damaged, older than the files or of another version is rebuilt from the log files (rebuild.go).
package logdir
