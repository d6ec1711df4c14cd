// Package journal is the format of a log directory's journal. The writer, package logdir, recovers from it; readers
// learn from it what is committed. It does no I/O.
package journal

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// The journal's lines. The first one says what it is, and the version of the format:
//
//	{"format":"logbraid journal","version":1,"boot":"...","crc":"8f4a2c01"}
//	{"n":1,"time":"2026-11-21T10:00:00Z","synced":1,"runs":[...],"files":[...],"source":{...},"crc":"..."}
//	{"n":2,"time":"2026-11-21T10:00:01Z","runs":[{"id":"4fK9xQ2LmP","subject":"logs.etl.w3","last":4211}],
//	 "files":[{"path":"app.jsonl","gen":3,"from":81920,"to":98304,"sum":3405691582}],"crc":"..."}
//
// crc is the CRC32C, in hexadecimal, of everything before it on the line. All values are absolute: the newest line
// about a run or file is how it is. Keys that this version does not know are passed over; a change that must not be
// passed over gets a new version, and a journal of another version is made anew from the log files.
const (
	Format  = "logbraid journal"
	Version = 1
)

// Header is the first line.
type Header struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	// Boot is that of FS. What a killed process has written is whole as long as the system runs.
	Boot string `json:"boot,omitempty"`
}

// Entry is one line of the journal: what a commit changed.
type Entry struct {
	N    uint64    `json:"n"` // 1, 2, 3, ... within a journal
	Time time.Time `json:"time"`
	// Synced: everything up to entry N=Synced is on the disk, with the bytes that it states.
	Synced   uint64     `json:"synced,omitempty"`
	Runs     []RunState `json:"runs,omitempty"`
	Files    []File     `json:"files,omitempty"`
	Position *Position  `json:"source,omitempty"`
	// Packed are the old runs that closed with nothing missing; in the first entry.
	Packed Packed `json:"packed,omitempty"`
	// Staged are whole generations that the commit has written ahead, and that do not have their names yet.
	Staged []File `json:"staged,omitempty"`
	// The catalog. A generation is also closed by an entry in Files that begins the next one.
	Closed    []Generation `json:"closed,omitempty"`
	Retired   []Retired    `json:"retired,omitempty"`
	Forgotten bool         `json:"forgotten,omitempty"` // retention has deleted all files of some path
	Times     *Times       `json:"times,omitempty"`     // in the first entry; later ones change it by their own time
	// RolledBack is, by run, how far commits went that recovery took back. A run leaves it when it is there again,
	// or with a 0 when it is settled.
	RolledBack map[string]uint64 `json:"rolled_back,omitempty"`
	// History is what the verdict needs beside the runs.
	History *verdict.History `json:"history,omitempty"`
	// Shared: other logs have got a part of the records. So at each start any run may have gone on in one of them.
	Shared bool `json:"partial,omitempty"`
	// Rebuilt: the table of runs was once made from the log files. It lacks the runs whose files were deleted before that.
	Rebuilt bool `json:"rebuilt,omitempty"`
}

// File says that a file has, in its generation Gen, the bytes From to To, and what their checksum is. What stands before
// them, earlier entries say.
type File struct {
	Path    string `json:"path"`
	Gen     uint64 `json:"gen"` // the number that the file gets when it is rotated
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Sum     uint32 `json:"sum"`             // CRC32C
	Inode   uint64 `json:"inode,omitempty"` // when the generation begins; 0: not known
	Born    int64  `json:"born,omitempty"`  // likewise: where rotation by time counts from, in Unix seconds
	Content        // likewise, but for Lines
}

// Then is the state after a commit that says next. What is constant in a generation only its first entry says.
func (st File) Then(next File) File {
	if next.Inode == 0 && next.Born == 0 && st.Gen == next.Gen {
		next.Inode, next.Born = st.Inode, st.Born
		next.Head, next.Base, next.Cut = cmp.Or(next.Head, st.Head), st.Base, st.Cut
	}
	return next
}

// Position is the position in a stream: everything of it up to Seq is committed. A stream that was made anew has
// another Created, and its seqs say nothing about those of the old one. The zero value means from the start.
type Position struct {
	Stream  string    `json:"stream"`
	Created time.Time `json:"created"`
	Seq     uint64    `json:"seq"`
	// Time is when the message Seq was stored. A server that lost the end of a stream to damage gives the same seqs again, in a
	// stream of the same Created: the time tells them apart.
	Time time.Time `json:"time"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const crcKey = `,"crc":"`

// AppendLine appends v, a JSON object, as a line with its checksum.
func AppendLine(dst []byte, v any) ([]byte, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return dst, err
	}
	text = text[:len(text)-1]
	dst = append(slices.Grow(dst, len(text)+len(crcKey)+len("00000000\"}\n")), text...)
	return fmt.Appendf(dst, "%s%08x\"}\n", crcKey, crc32.Checksum(text, castagnoli)), nil
}

var errBadLine = errors.New("the line's checksum is wrong")

// parseLine reads a line without its newline.
func parseLine(line []byte, v any) error {
	at := len(line) - len(crcKey) - len(`00000000"}`)
	if at < 0 || !bytes.HasPrefix(line[at:], []byte(crcKey)) || !bytes.HasSuffix(line, []byte(`"}`)) {
		return errBadLine
	}
	sum, err := strconv.ParseUint(string(line[at+len(crcKey):len(line)-2]), 16, 32)
	if err != nil || uint32(sum) != crc32.Checksum(line[:at], castagnoli) {
		return errBadLine
	}
	return json.Unmarshal(line, v)
}

// ParseEntry reads one line of a journal, without its newline.
func ParseEntry(line []byte) (*Entry, bool) {
	e := &Entry{}
	return e, parseLine(line, e) == nil && e.N > 0
}
