// Package layout is the single definition of a log directory's files. The writer and every reader use it.
//
//	names.go      the state directory and its files; limits
//	master.go     state files of an embedded master
//	readers.go    state files that only readers need
//	page.go       the state file of the status page
//	stream.go     the marker of a log that has a stream
//	git.go        the state directory's .gitignore
//	filename.go   the file name for a logger, app or worker
//	rotated.go    names of rotated files: ours and logrotate's
//	list.go       listing the files of one log, oldest first
//	snapshot.go   listing many logs at once
//	match.go      matching a log's files to the journal's catalog
//	place.go      cursors, and the generation of a file that logrotate has renamed
//	committed.go  how far a log is committed
//	outputs.go    which handlers write to the directory
//	find.go       which log of a directory to read
//	unpack.go     decompression
//	lines.go      the line reader
package layout

import (
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Names in the log directory.
const (
	StateDir   = statefile.DirName
	DefaultLog = "app.jsonl"
	Rejected   = "rejected.jsonl" // messages that failed validation
)

// Names in StateDir.
const (
	Lock        = "lock"
	Journal     = "journal"
	JournalCopy = "journal.copy" // second copy of a binary journal
	Socket      = "collector.sock"
	Mark        = "mark" // this log's name among the readers of a stream
	Alerts      = "alerts.json"
	OTLPPrefix  = "otlp-" // followed by FileName of the address: an exporter's cursor
	Address     = "address"
	Tokens      = "tokens"
	Buffers     = "buffer"
	Stream      = "stream"
	Settlement  = "accept.json" // written by "verify --accept"; kept until the collector has committed it

	gitIgnore   = ".gitignore"
	outputsName = "outputs.json"
	logName     = "log-name" // superseded by outputsName, but older readers still use it
)

// MaxLine is the longest line that is read, in bytes. A record fits in one NATS message, which holds 64 MiB at most.
const MaxLine = 65 << 20

// State returns the path of a log directory's state directory, or of a name in it.
func State(dir string, name ...string) string {
	return filepath.Join(dir, StateDir, filepath.Join(name...))
}

// The identity of the collector's own records.
const (
	OwnApp    = "logbraid"
	OwnWorker = wire.CollectorWorker
)
