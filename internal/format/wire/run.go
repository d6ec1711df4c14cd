package wire

import (
	"cmp"
	"crypto/rand"
	"os"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// RunIDLen is the length of an ID from [NewRunID].
const RunIDLen = 10

// NewRunID returns a new run ID: 10 letters and digits (50 bits) from crypto/rand, so IDs are unique without coordination.
func NewRunID() string { return rand.Text()[:RunIDLen] }

// validRunID reports whether s is valid as a run ID in a header: 1 to 64 letters, digits, '-' or '_'.
func validRunID(s string) bool {
	if len(s) == 0 || len(s) > 64 {
		return false
	}
	for i := range len(s) {
		if !isTokenByte(s[i]) {
			return false
		}
	}
	return true
}

// identity accepts a record.Identity without importing package record, which imports this one.
type identity = struct {
	App    string `json:"app"`
	Worker string `json:"worker"`
	Run    string `json:"run"`
}

// AppendTrailer appends the constant part of the end of every line of a run, to be followed by
// [AppendSeqEnd]: ,"app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":
func AppendTrailer(dst []byte, id identity) []byte {
	dst = append(dst, `,"app":`...)
	dst = jsonline.AppendString(dst, id.App)
	dst = append(dst, `,"worker":`...)
	dst = jsonline.AppendString(dst, id.Worker)
	dst = append(dst, `,"run":`...)
	dst = jsonline.AppendString(dst, id.Run)
	return append(dst, `,"seq":`...)
}

// AppendSeqEnd appends seq, the closing brace and the newline: at most [MaxSeqEndLen] bytes.
func AppendSeqEnd(dst []byte, seq uint64) []byte {
	return append(strconv.AppendUint(dst, seq, 10), "}\n"...)
}

// MaxSeqEndLen is the maximum number of bytes that [AppendSeqEnd] appends: 20 digits, a brace and a newline.
const MaxSeqEndLen = 22

// Jobs that share a log directory are distinguished by their run IDs, which have the form JOB-RANDOM. So a record, a buffer
// file and a row of the collector's table each identify their job, and no format needs a field for it.

// JobVariable is the environment variable that gives a worker the ID of its job.
const JobVariable = "_LOGBRAID_JOB"

// The messages of a job's lifecycle records. They have the app and logger "logbraid"; docs/reference/records.md lists their
// fields.
const (
	// MsgCollectorStarted begins a job that found the directory free. It also marks a takeover by a job that had joined.
	MsgCollectorStarted = "logbraid collector started"
	// MsgJobStarted begins a job that has joined a running master.
	MsgJobStarted = "logbraid job started"
	// MsgJobEnded reports how a job ended, as far as that is known.
	MsgJobEnded = "logbraid job ended"
	// MsgJobDied is written by a master that saw a job disappear without reporting its end.
	MsgJobDied = "logbraid job died"
)

// JobLabelKey is the field of a start record that names the job without its arguments, if that differs from "command".
const JobLabelKey = "logbraid_label"

// JobField is the field that readers derive for a record: the ID of its job. It is never stored.
const JobField = "logbraid_job"

// The worker names of the app "logbraid": of a collector, and of a job that has joined a master.
const CollectorWorkerName, JobWorkerName = "collector", "master"

// JobRunID prefixes a run ID from [NewRunID] with a job's ID. If job is not also an ID from NewRunID, it returns run unchanged.
func JobRunID(job, run string) string {
	if len(job) != RunIDLen || !isBase32(job) {
		return run
	}
	return job + "-" + run
}

// JobOf returns the job part of a run ID, which is empty if the ID has none.
func JobOf[T string | []byte](run T) T {
	if len(run) != 2*RunIDLen+1 || run[RunIDLen] != '-' || !isBase32(run[:RunIDLen]) {
		return run[:0]
	}
	return run[:RunIDLen]
}

// JobOfLifecycleRun returns the job that a start or end record belongs to, given the record's run. A collector that finds the
// directory free uses its job's ID as its run.
func JobOfLifecycleRun(run string) string { return cmp.Or(JobOf(run), run) }

func isBase32[T string | []byte](text T) bool {
	for i := range len(text) {
		switch c := text[i]; {
		case 'A' <= c && c <= 'Z', '2' <= c && c <= '7':
		default:
			return false
		}
	}
	return true
}

// JobFromEnv returns the value of JobVariable in environ, or in the process's environment if environ is nil.
func JobFromEnv(environ []string) string { return Getenv(environ, JobVariable) }

// Getenv returns the last value of a variable in environ, or in the process's environment if environ is nil.
func Getenv(environ []string, name string) (last string) {
	if environ == nil {
		environ = os.Environ()
	}
	for _, entry := range environ {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			last = value
		}
	}
	return last
}
