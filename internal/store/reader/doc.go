// Package reader reads a log from its JSON files: the rotated and compressed ones first, then the one that is being
// written, and on as it grows. It changes no log file and takes no lock, and it needs no running program.
//
//	find.go    which files belong to one log
//	lines.go   the lines of one file, compressed or not
//	query.go   which records are asked for
//	sieve.go   most lines are sorted out before they are parsed
//	dfa.go     a regular expression, matched fast
//	start.go   where they begin, found without reading what stands before
//	read.go    from there through all files
//	follow.go  and on into what is still written
//	pace.go    how a reader leaves the processors to the writer
//	show.go    a record that is asked for, with those around it
//	tail.go    for the collector's own readers: what is committed, from a place that outlives the process
package reader
