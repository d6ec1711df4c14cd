// Package reader reads a log from its JSON files: first the rotated and compressed ones, then the active file, which it
// can follow as it grows. It modifies no log file, holds no lock, and needs no running collector.
//
// The package uses these terms:
//
//	active file  the file that the collector is writing
//	generation   a file's number; the collector counts 1, 2, 3, ... as it rotates
//	head         a checksum of a file's first line, which identifies the file after renaming and compression
//	text         a file's uncompressed content; offsets refer to it, while "stored bytes" are those on disk
//	zone         a range of whole lines that the time index describes; see package timeindex
//	external     written by another program
//	follower     a reader that waits for new records; see [Log.Follow]
//
// Sources and files:
//
//	log.go           Log, Request and the main entry points
//	file.go          one file of a log
//	lines.go         reading a file's records, including those that another tool has reformatted
//	external.go      external logs, except text copies of a JSON log; external_file.go reads them from files, pipe.go from pipes
//	external_zip.go  the note on zip archives; external_names.go has the note on files of the same name
//	caveats.go       reasons why the files may hold only part of the log, such as unrecognized names; a time range that misses it
//	parts.go         the note that other collectors have the rest of the log
//	truncated.go     files that are missing or shorter than the journal records
//
// Choosing what to read:
//
//	span.go           the span of the files that a request covers, from the time index or estimated
//	index.go          zone summaries, loaded or computed; index_cache.go keeps them between queries
//	index_forward.go  visiting all zones of a file, and the totals that they give
//	skip.go           the zones that a request can skip
//	related.go        resolving Filter.Related
//
// Reading:
//
//	walk.go      reading the files of one source in order
//	blocks.go    searching many lines at a time; parallel.go does so on all processors
//	emit.go      emitting matches with their context
//	follow.go    following across rotation, truncation and crash recovery
//	throttle.go  throttling a follower so that the writer gets the CPU
//	merge.go     merging sources by time, each run in order
//	dedupe.go    deduplication by run and seq
//	page.go      paging from a bookmark, and the state that pages share
//	hints.go     the search that explains an empty result
//	around.go    one record and its context
//	cursor.go    committed records and resumable cursors, for consumers
//	tail.go      committed records, for the collector's own exporters
//
// A source on another machine, behind its status page:
//
//	remote_calls.go  the calls, their arguments and their frames
//	remote.go        opening such a source, and calling it
//	remote_walk.go   receiving its records
//	remote_serve.go  the page's side
//
// Jobs:
//
//	jobs.go            listing and selecting jobs; job_tally.go counts their records, job_workers.go their workers
//	job_window.go      forgetting the jobs that a question does not need
//	job_boundaries.go  where each job begins
//	job_scope.go       which records belong to a job
//	job_mark.go        how a job finds its own records for its final report
//	job_entries.go     entries for start records that are filtered out or late; job_boundaries.go covers deleted ones
//	job_lifecycle.go   parsing a job's start and end records; the status of the jobs that a request covers
//	job_status.go      a job's status, from those records, the lock and the buffer files
//	job_watch.go       when a follower has read all of a job
//	job_field.go       a record's job as a derived field
//	hosts.go           whether the log has workers on several hosts
package reader
