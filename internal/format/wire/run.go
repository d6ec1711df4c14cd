package wire

import (
	"crypto/rand"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// RunLen is the length of what [NewRun] returns.
const RunLen = 10

// NewRun returns a new run id, 10 letters and digits (50 bits) from crypto/rand: no two are
// the same, though nobody keeps a list.
func NewRun() string { return rand.Text()[:RunLen] }

// validRun reports whether s can stand in a header: 1 to 64 letters, digits, '-' or '_'.
func validRun(s string) bool {
	if len(s) == 0 || len(s) > 64 {
		return false
	}
	for i := range len(s) {
		if !tokenByte(s[i]) {
			return false
		}
	}
	return true
}

// identity takes a record.Identity. Package record imports this one.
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

// AppendEnd appends seq and closes the line, with its newline. At most [EndLen] bytes.
func AppendEnd(dst []byte, seq uint64) []byte {
	return append(strconv.AppendUint(dst, seq, 10), "}\n"...)
}

// LenEnd is how many bytes [AppendEnd] appends for this seq.
func LenEnd(seq uint64) int {
	n := len("0}\n")
	for ; seq >= 10; seq /= 10 {
		n++
	}
	return n
}

// EndLen is the most that [AppendEnd] appends: 20 digits, a brace, a newline.
const EndLen = 22
