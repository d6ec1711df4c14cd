package wire

import (
	"crypto/rand"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// RunLen is the length of an ID from [NewRun].
const RunLen = 10

// NewRun returns a new run ID: 10 letters and digits (50 bits) from crypto/rand, so IDs are unique without coordination.
func NewRun() string { return rand.Text()[:RunLen] }

// validRun reports whether s is valid as a run ID in a header: 1 to 64 letters, digits, '-' or '_'.
func validRun(s string) bool {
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

// AppendTail appends the constant part of the end of every line of a run, to be followed by
// [AppendEnd]: ,"app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":
func AppendTail(dst []byte, id identity) []byte {
	dst = append(dst, `,"app":`...)
	dst = jsonline.AppendString(dst, id.App)
	dst = append(dst, `,"worker":`...)
	dst = jsonline.AppendString(dst, id.Worker)
	dst = append(dst, `,"run":`...)
	dst = jsonline.AppendString(dst, id.Run)
	return append(dst, `,"seq":`...)
}

// AppendEnd appends seq, the closing brace and the newline: at most [MaxEndLen] bytes.
func AppendEnd(dst []byte, seq uint64) []byte {
	return append(strconv.AppendUint(dst, seq, 10), "}\n"...)
}

// EndLenOf returns the number of bytes that [AppendEnd] appends for seq.
func EndLenOf(seq uint64) int {
	n := len("0}\n")
	for ; seq >= 10; seq /= 10 {
		n++
	}
	return n
}

// MaxEndLen is the maximum number of bytes that [AppendEnd] appends: 20 digits, a brace and a newline.
const MaxEndLen = 22
