// Package remote carries a reader's calls to the status page of a log on another machine. It knows nothing of logs: the
// callers define the calls and their frames.
//
//	frame.go   the format of an answer
//	url.go     a page's URL
//	token.go   the token, and where it comes from
//	client.go  making a call
//	stream.go  receiving an answer; watchdog.go detects a stall
//	retry.go   which failures are retried, and for how long
//	server.go  sending an answer
//
// A call is a POST to read/v1/NAME below the page's URL, with JSON arguments. The answer is a zstd stream of frames:
//
//	kind     1 byte
//	length   4 bytes, big-endian
//	payload
//
// Its last frame is a result or an error. An answer without one was cut, whatever HTTP reports.
package remote

import "time"

const (
	// Route is the path of the calls, without their names.
	Route = "/read/v1/"
	// VersionHeader is in every response of a page that has Route. It distinguishes a refusal from a page that is too old.
	VersionHeader = "Logbraid-Read"

	contentType = "application/vnd.logbraid.frames+zstd"
)

// The kinds of frame that this package handles. Callers use lower-case letters for theirs.
const (
	kindHeartbeat = 'H'
	kindResult    = 'R' // JSON
	kindError     = 'E' // an Error as JSON
)

const (
	headerLen       = 5
	maxPayloadLen   = 256 << 20
	maxArgumentsLen = 1 << 20
	windowSize      = 256 << 10 // of the compression
	writeSize       = 32 << 10  // of compressed bytes; each write costs both sides system calls, and wakes the reader

	heartbeatInterval = time.Second
	stallTimeout      = 8 * time.Second // how long a reader waits for the next byte
	// writeTimeout is how long a page waits for its reader. It is long, because a merge suspends a part until its records are
	// due, and a pager suspends all.
	writeTimeout = time.Hour
)

// A Frame is one piece of an answer.
type Frame struct {
	Kind    byte
	Payload []byte
	Arrived time.Time
}

// An Error is the error with which a page has ended an answer.
type Error struct {
	Message string `json:"message"`
	Code    string `json:"code,omitempty"` // defined by the call
}

func (e *Error) Error() string { return e.Message }
