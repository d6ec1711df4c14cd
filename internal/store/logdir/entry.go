package logdir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"time"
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
	journalFormat  = "logbraid journal"
	journalVersion = 1
)

type header struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	// Boot is that of FS. What a killed process has written is whole as long as the system runs.
	Boot string `json:"boot,omitempty"`
}

// entry is one line of the journal: what a commit changed.
type entry struct {
	N    uint64    `json:"n"` // 1, 2, 3, ... within a journal
	Time time.Time `json:"time"`
	// Synced: everything up to entry N=Synced is on the disk, with the bytes that it states.
	Synced   uint64      `json:"synced,omitempty"`
	Runs     []RunState  `json:"runs,omitempty"`
	Files    []fileState `json:"files,omitempty"`
	Position *Position   `json:"source,omitempty"`
	// Shared: other logs have got a part of the records. So at each start any run may have gone on in one of them.
	Shared bool `json:"partial,omitempty"`
	// Rebuilt: the table of runs was once made from the log files. It lacks the runs whose files were deleted before that.
	Rebuilt bool `json:"rebuilt,omitempty"`
}

// Run is what the collector knows of one run.
type Run struct {
	// Subject is the subject that the run is bound to.
	Subject string `json:"subject,omitempty"`
	// Last is the last committed seq; of these, Dropped were dropped by the publisher and Lost never arrived. Excess were
	// dropped, says the publisher, but are in the files. So Last-Dropped-Lost+Excess were written.
	Last    uint64 `json:"last"`
	Dropped uint64 `json:"dropped,omitempty"`
	Lost    uint64 `json:"lost,omitempty"`
	Excess  uint64 `json:"excess,omitempty"`
	// Ended: the run's closing statement was committed.
	Ended bool `json:"ended,omitempty"`
	// Rebuilt: Last comes from the log files, or another log may have got records since. What was dropped or lost before the next one is not known.
	Rebuilt bool `json:"rebuilt,omitempty"`
	// Gone: the collector forgets the run with this commit.
	Gone bool `json:"gone,omitempty"`
	// Seen is when the run was last heard of, in Unix seconds. The Dir sets it.
	Seen int64 `json:"seen,omitempty"`
}

// RunState is a run by its id.
type RunState struct {
	ID string `json:"id"`
	Run
}

// fileState says that a file has, in its generation Gen, the bytes From to To, and what their checksum is. What stands before
// them, earlier entries say.
type fileState struct {
	Path  string `json:"path"`
	Gen   uint64 `json:"gen"` // the number that the file gets when it is rotated
	From  int64  `json:"from"`
	To    int64  `json:"to"`
	Sum   uint32 `json:"sum"`             // CRC32C
	Inode uint64 `json:"inode,omitempty"` // when the generation begins; 0: not known
	Born  int64  `json:"born,omitempty"`  // likewise: where rotation by time counts from, in Unix seconds
}

// then is the state after a commit that says next. What is constant in a generation only its first entry says.
func (st fileState) then(next fileState) fileState {
	if next.Inode == 0 && next.Born == 0 && st.Gen == next.Gen {
		next.Inode, next.Born = st.Inode, st.Born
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

// appendLine appends v, a JSON object, as a line with its checksum.
func appendLine(dst []byte, v any) ([]byte, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return dst, err
	}
	text = text[:len(text)-1]
	dst = append(dst, text...)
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

// state is what the entries up to one of them say together.
type state struct {
	runs     map[string]Run
	files    map[string]fileState // by path
	position Position
	shared   bool
	rebuilt  bool
}

func newState() *state { return &state{runs: map[string]Run{}, files: map[string]fileState{}} }

func (s *state) apply(e *entry) {
	for _, r := range e.Runs {
		if r.Gone {
			delete(s.runs, r.ID)
			continue
		}
		if r.Seen == 0 {
			r.Seen = e.Time.Unix()
		}
		s.runs[r.ID] = r.Run
	}
	for _, f := range e.Files {
		s.files[f.Path] = s.files[f.Path].then(f)
	}
	if e.Position != nil {
		s.position = *e.Position
	}
	s.shared, s.rebuilt = s.shared || e.Shared, s.rebuilt || e.Rebuilt
}

// doubtRuns notes that each run may have come further than the table says.
func (s *state) doubtRuns() {
	for id, r := range s.runs {
		r.Rebuilt = true
		s.runs[id] = r
	}
}

// entry is the whole state as one.
func (s *state) entry() *entry {
	e := &entry{Shared: s.shared, Rebuilt: s.rebuilt}
	if s.position != (Position{}) {
		e.Position = &s.position
	}
	for _, id := range slices.Sorted(maps.Keys(s.runs)) {
		e.Runs = append(e.Runs, RunState{id, s.runs[id]})
	}
	for _, path := range slices.Sorted(maps.Keys(s.files)) {
		e.Files = append(e.Files, s.files[path])
	}
	return e
}
