package wire

import (
	"cmp"
	"os"
	"strings"
)

// Jobs that share a log directory are told apart by their run IDs, which are JOB-RANDOM. So a record, a buffer file and
// a row of the collector's table each name their job, and no format has a field for it.

// JobVariable gives a worker the ID of its job. Older versions ignore it.
const JobVariable = "_LOGBRAID_JOB"

// The records of a job's life. They have the app and logger "logbraid"; docs/reference/records.md lists their fields.
const (
	// MsgCollectorStarted begins a job that found the directory free. It also marks a takeover by a job that had joined.
	MsgCollectorStarted = "logbraid collector started"
	// MsgJobStarted begins a job that has joined a running master.
	MsgJobStarted = "logbraid job started"
	// MsgJobEnded says how a job ended, as far as that is known.
	MsgJobEnded = "logbraid job ended"
	// MsgJobDied is written for a job that went away without an end, by a master that saw it go.
	MsgJobDied = "logbraid job died"
)

// LabelKey is the field of a start record that names the job without its arguments, where that differs from "command".
const LabelKey = "logbraid_label"

// JobField is the field that readers derive for a record: the ID of its job. It is never stored.
const JobField = "logbraid_job"

// JobWorker is the worker name of the records that a job which has joined a master writes about itself.
const JobWorker = "master"

// InJob makes a run ID of [NewRun] one of a job, whose ID is also of NewRun. With any other job it stays as it is.
func InJob(job, run string) string {
	if len(job) != RunLen || !isBase32(job) {
		return run
	}
	return job + "-" + run
}

// JobOf returns the job of a run ID; it is empty for a run that names none.
func JobOf[T string | []byte](run T) T {
	if len(run) != 2*RunLen+1 || run[RunLen] != '-' || !isBase32(run[:RunLen]) {
		return run[:0]
	}
	return run[:RunLen]
}

// JobOfOwn returns the job that a record of its start or end is about, by the record's run. A collector that finds the
// directory free has its job's ID as its run.
func JobOfOwn(run string) string { return cmp.Or(JobOf(run), run) }

func isBase32[T string | []byte](text T) bool {
	for i := range len(text) {
		if c := text[i]; (c < 'A' || c > 'Z') && (c < '2' || c > '7') {
			return false
		}
	}
	return true
}

// JobFromEnv returns the value of JobVariable in environ, or with nil in that of this process.
func JobFromEnv(environ []string) (job string) {
	if environ == nil {
		environ = os.Environ()
	}
	for _, entry := range environ {
		if value, ok := strings.CutPrefix(entry, JobVariable+"="); ok {
			job = value
		}
	}
	return job
}
