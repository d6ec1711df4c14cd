package checker

import (
	"bytes"
	"fmt"
	"regexp"
	"sort"
	"strconv"
	"strings"
)

// Format is a destination's line format.
type Format int

const (
	JSON Format = iota
	Text
)

// A Destination is one log: a path with its rotated generations, and the records that belong in it.
type Destination struct {
	Path   string
	Files  []string // overrides the generations of Path if another program renamed them; oldest first
	Format Format
	// Select reports whether an accepted record belongs here; nil means all. A filter leaves gaps in a run's seqs by design,
	// so the accounting check is skipped if Select is set.
	Select func(Entry) bool
	// Dropped returns a run's drop count, for tests that know it from counters. If it is nil or returns false, the count
	// comes from the ledger's end line or, failing that, from the log's "records dropped" records.
	Dropped func(run string) (uint64, bool)
	// AllowReportedLoss tolerates missing records that a "records lost" record counts. It is for faults that destroy data which no
	// setting promised to keep.
	AllowReportedLoss bool
}

// seqLimit bounds the memory that a forged seq can make the checker use.
const seqLimit = 1 << 32

// Check reads a destination and compares it with the accepted records. It returns an error only if it cannot read the log.
// Problems in the log are in the report.
func Check(accepted *Ledgers, d Destination) (*Report, error) {
	files, err := d.Files, error(nil)
	if files == nil {
		files, err = Generations(d.Path)
		if err != nil {
			return nil, err
		}
	}
	c := &check{
		accepted: accepted, dest: d,
		report:  &Report{Path: d.Path, Files: len(files), Counts: map[Kind]int{}, described: map[Kind]int{}, PerWorker: map[string]int{}},
		runs:    map[string]*runState{},
		sources: map[string]*sourceState{},
	}
	for _, file := range files {
		if err := eachLine(file, c.line); err != nil {
			return nil, err
		}
	}
	c.checkComplete()
	c.checkAccounting()
	c.report.Runs = len(c.runs)
	return c.report, nil
}

type check struct {
	accepted *Ledgers
	dest     Destination
	report   *Report
	runs     map[string]*runState
	sources  map[string]*sourceState
	scratch  []member
	inText   bool // the previous line belongs to a valid text record, so a stack trace may follow
}

// runState summarizes the lines of one run that were read so far.
type runState struct {
	seen          bits
	last          uint64
	lines         uint64
	dropped, lost uint64 // as reported in the log
	gaps          []gap  // from "records lost" records
}

// A gap is the content of a "records lost" record: count of the seqs from first to last were lost, and the rest were
// dropped.
type gap struct{ first, last, count uint64 }

func (g gap) valid() bool {
	validRange := 1 <= g.first && g.first <= g.last && g.last < seqLimit
	return validRange && g.count <= g.last-g.first+1
}

type sourceState struct{ goroutines map[int]*goroutineState }

type goroutineState struct {
	seen     bits
	last     int
	inFlight bool // the log has the record after the ledger's last entry
}

func (c *check) line(at position, line []byte, terminated bool) {
	c.report.Lines++
	if !terminated {
		c.report.add(Torn, at, "no newline after %.60q", line)
		return
	}
	if bytes.IndexByte(line, 0) >= 0 {
		c.report.add(Torn, at, "NUL in %.60q", line)
		return
	}
	if c.dest.Format == Text {
		c.textLine(at, line)
		return
	}
	c.jsonLine(at, line)
}

func (c *check) jsonLine(at position, line []byte) {
	all, err := members(c.scratch[:0], line)
	if err != nil {
		c.report.add(Invalid, at, "%v: %.80q", err, line)
		return
	}
	c.scratch = all
	r := record{members: all}
	if err := r.decode(); err != nil {
		c.report.add(BadKeys, at, "%v: %.120q", err, line)
		return
	}
	c.report.PerWorker[r.worker]++
	if !c.checkSeq(at, &r) {
		return
	}
	id := r.text("id")
	source, g, n, ok := splitID(id)
	if !ok || c.accepted.sources[source] == nil {
		c.nonLedgerLine(at, &r, id)
		return
	}
	s := c.accepted.sources[source]
	if s.isRun && r.run != source {
		c.report.add(Altered, at, "record %s in run %s", id, r.run)
		return
	}
	if e, ok := c.markSeen(at, s, g, n); ok {
		if e.Level != r.level || e.Logger != r.logger {
			c.report.add(Altered, at, "record %s: level %s, logger %q; logged as %s, %q", id, r.level, r.logger, e.Level, e.Logger)
		}
		if e.ID() != id || r.member("pad") != nil && !payloadOK(id, r.text("pad")) {
			c.report.add(Altered, at, "record %s: payload %.80q", id, r.text("pad"))
		}
	}
}

// checkSeq checks a line's seq against its run. It returns false for a duplicate or implausible seq.
func (c *check) checkSeq(at position, r *record) bool {
	run := c.runs[r.run]
	if run == nil {
		run = &runState{}
		c.runs[r.run] = run
	}
	switch {
	case r.seq >= seqLimit:
		c.report.add(BadKeys, at, "run %s: seq %d is out of reason", r.run, r.seq)
		return false
	case !run.seen.add(r.seq):
		c.report.Seqs.Duplicates++
		c.report.add(Duplicate, at, "run %s: seq %d again, after %d", r.run, r.seq, run.last)
		return false
	}
	run.lines++
	if r.seq < run.last {
		c.report.Seqs.OutOfOrder++
		c.report.add(OutOfOrder, at, "run %s: seq %d after %d", r.run, r.seq, run.last)
	}
	run.last = max(run.last, r.seq)
	return true
}

// nonLedgerLine handles a line that is in no ledger: logbraid's own, a foreign one, or one from a program without a ledger.
func (c *check) nonLedgerLine(at position, r *record, id string) {
	if id != "" && c.accepted.Sources() > 0 {
		c.report.add(Unknown, at, "record %q", id)
		return
	}
	if string(r.member("foreign")) == "true" {
		c.report.Foreign++
		return
	}
	c.report.Other++
	if r.logger != "logbraid" {
		return
	}
	count, ok := r.number("count")
	switch r.msg {
	case "records dropped":
		if !ok {
			c.report.add(BadKeys, at, "records dropped, without a count")
		}
		c.report.Dropped += count
		c.runs[r.run].dropped += count
	case "records lost":
		of := r.text("lost_run")
		if !ok || of == "" {
			c.report.add(BadKeys, at, "records lost, without count and lost_run")
			return
		}
		c.report.ReportedLost += count
		if c.runs[of] == nil {
			c.runs[of] = &runState{}
		}
		c.runs[of].lost += count
		first, ok1 := r.number("first")
		last, ok2 := r.number("last")
		g := gap{first, last, count}
		if !ok1 || !ok2 || !g.valid() {
			c.report.add(BadKeys, at, "records lost, %d from %d to %d", count, first, last)
			return
		}
		c.runs[of].gaps = append(c.runs[of].gaps, g)
	}
}

// markSeen records that the n-th record of goroutine g is at this position, and returns its ledger entry. ok is false if the
// record is unknown or a duplicate, or if its call had not returned, so that it has no entry.
func (c *check) markSeen(at position, s *source, g, n int) (e Entry, ok bool) {
	state := c.goroutine(s.name, g)
	known := len(s.goroutines[g])
	id := s.name + "." + strconv.Itoa(g) + "." + strconv.Itoa(n)
	switch {
	case n > known+1 || n == known+1 && s.ended:
		c.report.add(Unknown, at, "record %s; the goroutine's last was %d", id, known)
		return e, false
	case !state.seen.add(uint64(n)):
		c.report.add(Duplicate, at, "record %s again, after %d", id, state.last)
		return e, false
	}
	if n < state.last {
		c.report.add(OutOfOrder, at, "record %s after %d", id, state.last)
	}
	state.last = max(state.last, n)
	c.report.Records++
	if n == known+1 {
		state.inFlight = true
		c.report.InFlight++
		return e, false
	}
	e = c.accepted.at(s, g, n)
	if c.dest.Select != nil && !c.dest.Select(e) {
		c.report.add(Misrouted, at, "record %s, level %s, logger %q", id, e.Level, e.Logger)
	}
	return e, true
}

func (c *check) goroutine(source string, g int) *goroutineState {
	s := c.sources[source]
	if s == nil {
		s = &sourceState{goroutines: map[int]*goroutineState{}}
		c.sources[source] = s
	}
	if s.goroutines[g] == nil {
		s.goroutines[g] = &goroutineState{}
	}
	return s.goroutines[g]
}

// checkComplete reports accepted records that are missing from the log.
func (c *check) checkComplete() {
	for _, name := range sortedKeys(c.accepted.sources) {
		s := c.accepted.sources[name]
		missing, example := c.missing(s)
		explained := c.knownDropped(s)
		if c.dest.AllowReportedLoss && c.runs[name] != nil {
			explained += c.runs[name].lost
		}
		if missing > explained {
			c.report.addMany(Lost, int(missing-explained), nil, "%s of %s: %d of its records are absent, %d are counted as dropped; the first is %s", name, s.worker, missing, explained, example)
		}
	}
}

func (c *check) missing(s *source) (n uint64, example string) {
	for g := range s.goroutines {
		state := c.goroutine(s.name, g)
		for i := range s.goroutines[g] {
			if state.seen.has(uint64(i + 1)) {
				continue
			}
			e := c.accepted.at(s, g, i+1)
			if c.dest.Select != nil && !c.dest.Select(e) {
				continue
			}
			n++
			if n == 1 {
				example = e.ID()
			}
		}
	}
	return n, example
}

// knownDropped returns a run's drop count from the most reliable source available.
func (c *check) knownDropped(s *source) uint64 {
	if c.dest.Dropped != nil {
		if n, ok := c.dest.Dropped(s.name); ok {
			return n
		}
	}
	if s.ended {
		return s.dropped
	}
	if run := c.runs[s.name]; run != nil {
		return run.dropped
	}
	return 0
}

// checkAccounting compares the seqs missing from each run with the drops and losses that the log reports.
func (c *check) checkAccounting() {
	if c.dest.Select != nil || c.dest.Format == Text {
		return
	}
	for _, name := range sortedKeys(c.runs) {
		run := c.runs[name]
		s := c.accepted.sources[name]
		holes, known := run.last-run.lines, run.dropped
		for _, g := range run.gaps {
			if g.last > run.last { // seqs after the run's last line are known only from this record
				holes += min(g.count, g.last-max(g.first-1, run.last))
			}
		}
		c.report.Seqs.Missing += holes
		c.report.Seqs.Unexplained += holes - min(holes, run.dropped)
		if s != nil {
			known = max(known, c.knownDropped(s))
		}
		if holes > known+run.lost || holes < run.dropped+run.lost {
			c.report.add(Accounting, nil, "run %s: %d seqs up to %d are absent; %d are told as dropped, %d as lost", name, holes, run.last, known, run.lost)
		}
		if run.lost > 0 && !c.dest.AllowReportedLoss {
			c.report.add(Accounting, nil, "run %s: %d records told as lost", name, run.lost)
		}
		if s == nil || !s.ended {
			continue
		}
		if run.dropped > s.dropped {
			c.report.add(Accounting, nil, "run %s: %d dropped are told, its publisher counted %d", name, run.dropped, s.dropped)
		}
		if s.logged != run.lines+s.dropped+run.lost {
			c.report.add(Accounting, nil, "run %s: logged %d is not written %d + dropped %d + lost %d", name, s.logged, run.lines, s.dropped, run.lost)
		}
	}
}

func splitID(id string) (source string, g, n int, ok bool) {
	p := strings.Split(id, ".")
	if len(p) != 3 || p[0] == "" {
		return "", 0, 0, false
	}
	g, err1 := strconv.Atoi(p[1])
	n, err2 := strconv.Atoi(p[2])
	parsed := err1 == nil && err2 == nil
	return p[0], g, n, parsed && g >= 0 && n >= 1
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// Patterns for a text line's prefix and for its id field. The checker parses no more of the format than this.
var (
	textHead = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z (TRACE|DEBUG|INFO|WARN|ERROR|FATAL|PANIC) +([^ ]*)\[([^\]]*)\] `)
	textID   = regexp.MustCompile(` id=([^ ."]+\.\d+\.\d+)(?: |$)`)
)

// mustBeEscaped reports whether r is a control character, a bidirectional control, or U+FFFD, which is what invalid UTF-8
// decodes to.
func mustBeEscaped(r rune) bool {
	control := r < 0x20 || r >= 0x7f && r < 0xa0
	bidiOverride := r >= 0x202a && r <= 0x202e
	bidiIsolate := r >= 0x2066 && r <= 0x2069
	bidi := bidiOverride || bidiIsolate
	return control || bidi || r == 0xfffd
}

func (c *check) textLine(at position, line []byte) {
	for _, r := range string(line) {
		if mustBeEscaped(r) {
			c.report.add(Invalid, at, "%q in %.80q", r, line)
			return
		}
	}
	if bytes.HasPrefix(line, []byte("    ")) && c.inText { // a stack trace line, below its record
		return
	}
	head := textHead.FindSubmatch(line)
	c.inText = head != nil
	if !c.inText {
		c.report.add(Invalid, at, "not a text line: %.80q", line)
		return
	}
	c.report.PerWorker[string(head[3])]++
	m := textID.FindSubmatch(line)
	if m == nil {
		c.report.Other++
		return
	}
	source, g, n, ok := splitID(string(m[1]))
	s := c.accepted.sources[source]
	if !ok || s == nil {
		c.report.add(Unknown, at, "record %q", m[1])
		return
	}
	if e, ok := c.markSeen(at, s, g, n); ok {
		if !strings.EqualFold(e.Level, string(head[1])) || e.Logger != string(head[2]) || s.worker != string(head[3]) {
			c.report.add(Altered, at, "record %s: %s; logged as %s %s[%s]", m[1], head[0], e.Level, e.Logger, s.worker)
		}
	}
}

var _ fmt.Stringer = position{}
