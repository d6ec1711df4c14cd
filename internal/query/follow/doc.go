// Package follow keeps a reader's place in a collector's files while they grow, rotate and are rolled back. It decides what to
// read next and when to pause. Package directory searches that text; package logfile defines the terms.
//
//	unread.go    whether files that a reader had not finished are gone
//	sequence.go  which files are unread
//	active.go    the offset in the active file, across truncation and crash recovery
//	throttle.go  pausing a follower so that the writer gets the CPU
//	tail.go      committed records, for the collector's own exporters
//
// A source of any kind is followed by reading it with a Sink.Wait, and package merge does so for several.
//
// No type of this package is safe for concurrent use.
package follow
