package wire

import (
	"crypto/rand"
	"strconv"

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

// SeqEndLen returns the number of bytes that [AppendSeqEnd] appends for seq.
func SeqEndLen(seq uint64) int {
	n := len("0}\n")
	for ; seq >= 10; seq /= 10 {
		n++
	}
	return n
}

// MaxSeqEndLen is the maximum number of bytes that [AppendSeqEnd] appends: 20 digits, a brace and a newline.
const MaxSeqEndLen = 22
