package timeindex

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Summary describes a zone that a reader has counted. It depends only on the zone's text, so it stays valid whatever
// happens to the rest of the log.
type Summary struct {
	Bounds
	Jobs                       []JobCounts // in the order of their first records
	InvalidLines, TooLongLines int         // lines that are not records

	LastRun      string // of the last record
	LastSeq      uint64
	BoundaryLine string // the record itself, if the zone is a single record that may be a job's start or end
}

// A JobCounts counts the records of a zone whose run IDs name the same job.
type JobCounts struct {
	Job                       string // "" if the run IDs name no job
	Records, Warnings, Errors uint64
	FirstTime, NewestTime     string // the time of the first record, and the newest time
	LastOutputTime            string // the newest time, excluding logbraid's own records
	Runs                      RunList
	// The exits of the endings among Warnings and Errors, in order; the two records of one death may be in different zones.
	ProcessExits []outcome.Process
}

// A Summarizer builds a Summary. The zero value is ready to use.
type Summarizer struct {
	BoundarySeqs map[string][]uint64 // by run, the sorted seqs after which the caller ends a zone

	runs       []runTally      // in the order of their first records
	byIdentity map[string]int  // index in runs
	byHash     [1 << 10]uint16 // a likely index in runs; see hashRun
	last       *runTally
}

type runTally struct {
	RunRange
	identity           string    // as encoded in a line
	counts             JobCounts // without NewestTime and LastOutputTime
	oldest             [jsonline.TimeLen]byte
	newest, lastOutput [jsonline.TimeLen]byte // output excludes logbraid's own records, and is zero if there are no others
	lastSeq            uint64
	boundarySeqs       []uint64
}

// Add counts a record in the collector's layout, and reports whether it is one of the BoundarySeqs.
func (sum *Summarizer) Add(line []byte) (isAnchor bool) {
	level, logger := jsonline.ScanLevel(line)
	trailer, ok := jsonline.ScanTrailer(line)
	if !ok {
		trailer = jsonline.Trailer{}
	}
	sum.last = sum.tallyFor(line, &trailer)
	sum.last.add(line, record.Level(level), isOwnLogger(line[logger:]), trailer.Seq)
	_, isAnchor = slices.BinarySearch(sum.last.boundarySeqs, trailer.Seq)
	return isAnchor
}

// AddBlock is a faster Add for the leading lines of a block, and returns their length. It stops at a line that may end the
// zone, is in another layout, or is not of a known run.
func (sum *Summarizer) AddBlock(block []byte) (n int) {
	for raw := range bytes.Lines(block) {
		line := raw[:len(raw)-1]
		level, logger := jsonline.ScanLevel(line)
		seq, at, hasSeq := jsonline.ScanSeq(line)
		if level == 0 || !hasSeq || sum.last == nil {
			break
		}
		r := &sum.runs[min(int(sum.byHash[hashRun(line[:at])]), len(sum.runs)-1)]
		_, isAnchor := slices.BinarySearch(r.boundarySeqs, seq)
		ofRun := r.identity != "" && bytes.HasSuffix(line[:at], jsonline.UnsafeBytes(r.identity))
		if !ofRun || isAnchor || isOwnLogger(line[logger:]) {
			break
		}
		r.add(line, record.Level(level), false, seq)
		sum.last, n = r, n+len(raw)
	}
	return n
}

func isOwnLogger(text []byte) bool { return bytes.HasPrefix(text, []byte(`"`+wire.OwnLogger+`"`)) }

// hashRun returns a 10-bit Fibonacci hash of the end of the run ID, in a line that is cut before the seq's value.
func hashRun(text []byte) uint64 {
	return binary.LittleEndian.Uint64(text[len(text)-len(`","seq":`)-8:]) * 0x9e3779b97f4a7c15 >> (64 - 10)
}

func (r *runTally) add(line []byte, level record.Level, own bool, seq uint64) {
	t := (*[jsonline.TimeLen]byte)(line[len(jsonline.HeadOpen):])
	if r.counts.Records == 0 {
		r.counts.FirstTime, r.oldest, r.MinSeq = string(t[:]), *t, seq
	}
	isNewest := string(t[:]) >= string(r.newest[:])
	if isNewest {
		r.newest = *t
	} else if string(t[:]) < string(r.oldest[:]) {
		r.oldest = *t
	}
	if !own && (isNewest || string(t[:]) > string(r.lastOutput[:])) {
		r.lastOutput = *t
	}
	r.counts.Records++
	if level == record.Warn {
		r.counts.Warnings++
	} else if level > record.Warn {
		r.counts.Errors++
	}
	if level >= record.Warn {
		if e := outcome.OfLine(line); e.IsProcess() {
			r.counts.ProcessExits = append(r.counts.ProcessExits, e.Process)
		}
	}
	r.lastSeq, r.MinSeq, r.MaxSeq = seq, min(r.MinSeq, seq), max(r.MaxSeq, seq)
}

func (sum *Summarizer) tallyFor(line []byte, trailer *jsonline.Trailer) *runTally {
	var identity []byte
	if trailer.Start > 0 {
		identity = line[trailer.Start : bytes.LastIndexByte(line, ':')+1] // up to the seq's value
	}
	i, known := sum.byIdentity[string(identity)]
	if !known {
		if sum.byIdentity == nil {
			sum.byIdentity = map[string]int{}
		}
		i = len(sum.runs)
		sum.runs = append(sum.runs, runTally{
			identity: string(identity),
			RunRange: RunRange{ID: string(trailer.Run), App: string(trailer.App), Worker: string(trailer.Worker)},
		})
		sum.byIdentity[sum.runs[i].identity], sum.runs[i].boundarySeqs = i, sum.BoundarySeqs[sum.runs[i].ID]
	}
	if identity != nil {
		sum.byHash[hashRun(identity)] = uint16(i)
	}
	return &sum.runs[i]
}

// Take returns the counts as the summary of the range [from, to), and resets the Summarizer. end is the text before to; its
// last 64 bytes are checksummed.
func (sum *Summarizer) Take(from, to int64, end []byte) *Summary {
	z := &Summary{Bounds: Bounds{From: from, To: to, EndChecksum: crc32.ChecksumIEEE(end[max(0, len(end)-endChecksumLen):])}}
	if sum.last != nil {
		z.LastRun, z.LastSeq = sum.last.ID, sum.last.lastSeq
	}
	byJob := map[string]int{}
	for _, r := range sum.runs {
		job := wire.JobOf(r.ID)
		if _, known := byJob[job]; !known {
			byJob[job], z.Jobs = len(z.Jobs), append(z.Jobs, JobCounts{Job: job})
		}
		s := &z.Jobs[byJob[job]]
		r.counts.NewestTime, r.counts.LastOutputTime = string(r.newest[:]), string(bytes.TrimLeft(r.lastOutput[:], "\x00"))
		s.Add(r.counts)
		s.ProcessExits = append(s.ProcessExits, r.counts.ProcessExits...)
		if r.identity != "" {
			s.Runs.add(r.RunRange)
		}
		z.OldestTime, z.NewestTime = min(cmp.Or(z.OldestTime, r.counts.FirstTime), string(r.oldest[:])), max(z.NewestTime, s.NewestTime)
		delete(sum.byIdentity, r.identity)
	}
	sum.runs, sum.last = sum.runs[:0], nil
	return z
}

// Add adds the counts and times of later records, but not their runs and endings.
func (c *JobCounts) Add(next JobCounts) {
	c.Records, c.Warnings, c.Errors = c.Records+next.Records, c.Warnings+next.Warnings, c.Errors+next.Errors
	c.FirstTime = cmp.Or(c.FirstTime, next.FirstTime)
	c.NewestTime = max(c.NewestTime, next.NewestTime)
	c.LastOutputTime = max(c.LastOutputTime, next.LastOutputTime)
}
