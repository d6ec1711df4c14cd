// Package reader reads a log from its JSON files: the rotated and compressed ones first, then the one that is being
// written, and on as it grows. It changes no log file and holds no lock, and it needs no running program.
//
//	log.go      one or several directories as one log, and what can be asked of it
//	caveats.go  why the files may be only a part of the log; shortened.go compares them with the journal
//	strays.go   files of the log under names that are not read
//	part.go     one file
//	lines.go    its records, however another tool has rewritten them
//	foreign.go  the log of another program; foreign_file.go reads a file, pipe.go standard input
//	start.go    where the records begin that are asked for
//	index.go    the summaries of zones, saved or counted; skip.go: which zones a request need not read
//	            index_memory.go keeps them during one command
//	guess.go    the start for readers that must be quick in a log without a time index
//	jobs.go     the list of jobs; job_marks.go finds where each begins, job_scope.go which records it has
//	            job_notes.go and job_starts.go keep the starts that are not in the files
//	job_life.go what a job's own records say; job_status.go adds what the locks say, job_watch.go when a follower is done
//	job_field.go the job of a record, as a derived field
//	walk.go     from there through all files
//	blocks.go   many lines at a time; parallel.go: on all processors
//	follow.go   and on into what is still written
//	pace.go     how a reader leaves the processors to the writer
//	show.go     a record that is asked for, with its context
//	merge.go    several logs by time, each run in order; seen.go: each record once
//	page.go     a page of matches before or after a bookmark; page_scope.go: what the pages of a search share
//	around.go   one record and its context
//	cursor.go   for consumers: committed records only, from where the last reader stopped
//	tail.go     for the collector's own exporters, whom it tells what is committed
package reader
