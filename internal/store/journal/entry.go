// Package journal defines the format of a log directory's journal. The writer, package logdir, recovers from it, and readers
// use it to find out what is committed. The package does no I/O.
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

// The journal is JSON lines. The first line identifies the format and its version:
//
//	{"format":"logbraid journal","version":1,"boot":"...","crc":"8f4a2c01"}
//	{"n":1,"time":"2026-11-21T10:00:00Z","synced":1,"runs":[...],"files":[...],"source":{...},"crc":"..."}
//	{"n":2,"time":"2026-11-21T10:00:01Z","runs":[{"id":"4fK9xQ2LmP","subject":"logs.etl.w3","last":4211}],
//	 "files":[{"path":"app.jsonl","gen":3,"from":81920,"to":98304,"sum":3405691582}],"crc":"..."}
//
// crc is the CRC32C, in hexadecimal, of everything before it on the line. All values are absolute, so the newest line about
// a run or file gives its current state. Unknown keys are ignored. A change that must not be ignored needs a new version,
// and a journal of another version is rebuilt from the log files.
const (
	Format  = "logbraid journal"
	Version = 1
)

// Header is the first line.
type Header struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	// BootID is filesystem.FS.BootID when the journal was created. While it is unchanged there has been no power cut, so
	// everything that a killed process wrote is intact.
	BootID string `json:"boot,omitempty"`
}

// Entry is one line of the journal: what a commit changed.
type Entry struct {
	Number uint64    `json:"n"` // 1, 2, 3, ... within a journal
	Time   time.Time `json:"time"`
	// SyncedUpTo declares that all entries up to this number are on disk, together with the bytes that they describe.
	SyncedUpTo uint64          `json:"synced,omitempty"`
	Runs       []RunWithID     `json:"runs,omitempty"`
	Files      []FileRange     `json:"files,omitempty"`
	Position   *StreamPosition `json:"source,omitempty"`
	// PackedRuns holds runs that closed with nothing missing. Only the first entry has it.
	PackedRuns PackedRuns `json:"packed,omitempty"`
	// ForgottenRuns identifies the unfinished runs that the table has forgotten. Only the first entry has it.
	ForgottenRuns RunHashes `json:"forgotten_runs,omitempty"`
	// Staged lists whole generations that the commit wrote to hidden files, which are not yet renamed into place.
	Staged []FileRange `json:"staged,omitempty"`
	// Changes to the catalog. An element of Files that begins a new generation also closes the previous one.
	ClosedGenerations []CatalogEntry `json:"closed,omitempty"`
	Retired           []Retirement   `json:"retired,omitempty"`
	AnyPathExpired    bool           `json:"forgotten,omitempty"` // retention has deleted all files of some path
	TimeCoverage      *TimeCoverage  `json:"times,omitempty"`     // only in the first entry; later entries advance it by their Time
	// FirstGens holds, by path, a log's first generation if that is not 1, because other programs' files had taken the lower numbers.
	FirstGens map[string]uint64 `json:"first_gens,omitempty"`
	// RolledBackSeqs holds, for each run, the highest seq of the commits that recovery rolled back. A run is removed once it
	// reaches that seq again, or by a value of 0 when the loss is settled.
	RolledBackSeqs map[string]uint64 `json:"rolled_back,omitempty"`
	// VerdictHistory is what the verdict needs in addition to the runs.
	VerdictHistory *verdict.History `json:"history,omitempty"`
	// SplitAcrossLogs is set if other logs have received some of the records. At each start, any run may then have continued in one
	// of them.
	SplitAcrossLogs bool `json:"partial,omitempty"`
	// Rebuilt is set if the run table was ever rebuilt from the log files. It then lacks the runs whose files had been
	// deleted.
	Rebuilt bool `json:"rebuilt,omitempty"`
}

// FileRange describes the byte range [From, To) of generation Gen of a file, with its checksum. Earlier entries describe the
// bytes before From.
type FileRange struct {
	Path           string `json:"path"`
	Gen            uint64 `json:"gen"` // the number that the file gets when it is rotated
	From           int64  `json:"from"`
	To             int64  `json:"to"`
	CRC            uint32 `json:"sum"`             // CRC32C
	Inode          uint64 `json:"inode,omitempty"` // set when the generation begins; 0 if unknown
	StartedAt      int64  `json:"born,omitempty"`  // likewise: the start for rotation by time, in Unix seconds
	ContentSummary        // likewise, except that each commit updates LineCount
}

// Advance returns the file's state after a commit that records next. It carries over the fields that are constant within a
// generation, because later entries omit them.
func (r FileRange) Advance(next FileRange) FileRange {
	if next.Inode == 0 && next.StartedAt == 0 && r.Gen == next.Gen {
		next.Inode, next.StartedAt = r.Inode, r.StartedAt
		next.HeadHash = cmp.Or(next.HeadHash, r.HeadHash)
		next.AdoptedSize = r.AdoptedSize
		next.WrittenAfterTruncate = r.WrittenAfterTruncate
	}
	return next
}

// StreamPosition is a position in a stream: all messages up to Seq are committed. A recreated stream has a different Created, and
// its seqs are unrelated to those of the old one. The zero value means the start of the stream.
type StreamPosition struct {
	Stream  string    `json:"stream"`
	Created time.Time `json:"created"`
	Seq     uint64    `json:"seq"`
	// Time is when message Seq was stored. A server that lost the end of a stream to corruption reuses those seqs without
	// changing Created. Time distinguishes the old message from the new one.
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

// parseLine verifies the checksum of a line, given without its newline, and decodes it into v.
func parseLine(line []byte, v any) error {
	if !hasValidChecksum(line) {
		return errBadLine
	}
	return json.Unmarshal(line, v)
}

func hasValidChecksum(line []byte) bool {
	at := len(line) - len(crcKey) - len(`00000000"}`)
	if at < 0 || !bytes.HasPrefix(line[at:], []byte(crcKey)) || !bytes.HasSuffix(line, []byte(`"}`)) {
		return false
	}
	sum, err := strconv.ParseUint(string(line[at+len(crcKey):len(line)-2]), 16, 32)
	return err == nil && uint32(sum) == crc32.Checksum(line[:at], castagnoli)
}

// isCurrentHeader reports whether a line is the header of a journal of this version.
func isCurrentHeader(line []byte) bool {
	var head Header
	return parseLine(line, &head) == nil && head.Format == Format && head.Version == Version
}

// ParseEntry parses one line of a journal, given without its newline, and reports whether it is a valid entry.
func ParseEntry(line []byte) (*Entry, bool) {
	e := &Entry{}
	return e, parseLine(line, e) == nil && e.Number > 0
}
