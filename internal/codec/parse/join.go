package parse

import (
	"bytes"
	"slices"
	"time"
	"unicode"

	"github.com/logbraid/logbraid/pkg/record"
)

// The limits of one record's lines. What goes beyond is given out in parts.
const (
	maxLines  = 4096
	maxTime   = 5 * time.Second
	maxUnsure = 8 // lines that wait for one that proves them
)

// A joiner puts together the lines of one record: a stack trace, or a message of several lines. One
// rule serves all languages, see kindOf: a line that follows is sure to belong, or it belongs if a sure
// one follows soon, or it begins a record of its own. In the last case so does every unsure line before
// it. Only a sure line extends the time for which a record waits for its next one.
type joiner struct {
	max  int           // bytes of text
	wait time.Duration // for the next line of a trace
	give func(*block)

	block
	progress
	copy []byte     // of prev, if it is not the first line
	held []envelope // of the unsure lines

	stderr       bool     // the stream is standard error
	marksCrashes bool     // see Options
	stored       bool     // the text is a File's: how it arrives says nothing
	around       envelope // of the line at hand
	together     bool     // that line came in one read with the one before it

	named    bool // the stream shows loggers: a single word in their place is one, too
	nameless bool // it had a line with time and level, and nothing in the logger's place
	words    int  // lines that had such a word
	mixed    bool // it had a record without a head: the program prints here as well
}

// A progress says how far the block is.
type progress struct {
	sure    int       // how much of rest is sure
	unsure  int       // how many lines are behind that
	lines   int       // in all
	last    time.Time // when the last sure line came
	prev    []byte    // the last line that is not empty
	blank   bool      // an empty one came behind it
	awaits  bool      // the first line leads up to a trace
	telling bool      // an exception's message may go on
	inText  bool      // a message of several lines may go on, see continuesText
	raised  bool      // the last line that is sure is, or follows, the exception behind Python's frames
	python  bool      // it is a trace of Python's, which ends with the exception
}

// A block is a line with those that belong to it.
type block struct {
	message []byte // the first line
	rest    []byte // the others, each with a newline before it
	trace   bool
	part    int // 0: all of it. Later parts have the same message, and go on with the rest
	at      time.Time
	head    head // the message's

	envelope envelope // the message's
}

// open reports whether a record waits for more lines.
func (j *joiner) open() bool { return len(j.message) > 0 }

// due returns until when the block waits for its next line. A plain line waits a little only: what
// belongs to it is mostly written together with it.
func (j *joiner) due() time.Time {
	if j.incomplete() {
		return j.last.Add(max(j.wait, maxTime))
	}
	if j.trace || j.awaits {
		return j.last.Add(j.wait)
	}
	return j.last.Add(j.wait / 10)
}

// giveOn gives out what is sure of a block that goes on.
func (j *joiner) giveOn(now time.Time) {
	unsure := slices.Clone(j.rest[j.sure:])
	j.rest = j.rest[:j.sure]
	j.part++
	j.give(&j.block)
	j.rest, j.sure, j.lines, j.at = append(j.rest[:0], unsure...), 0, j.unsure, now
}

// add takes the next line of the stream.
func (j *joiner) add(line []byte, at time.Time) {
	if !j.open() {
		if !blank(line) {
			j.begin(line, at)
		}
		return
	}
	k := j.kindOf(line)
	j.noteText(line, k)
	if k == unsure && j.unsure == maxUnsure || k == more && j.unsure > 0 && isSpace(line[0]) {
		k = other
	}
	if k == other {
		j.close()
		j.add(line, at)
		return
	}
	if k == message {
		j.message = append(append(j.message, '\n'), line...)
		if j.head.level == 0 {
			j.head.level = readHead(line).level
			j.awaits = j.awaits || j.head.level >= record.Error
		}
	} else {
		j.rest = append(append(j.rest, '\n'), line...)
	}
	if !blank(line) {
		j.copy = append(j.copy[:0], line...)
		j.prev = j.copy
	}
	j.remember(line, k)
	if j.lines++; k == unsure {
		j.held = append(j.held[:j.unsure], j.around)
		j.unsure++
		return
	}
	j.sure, j.unsure, j.last = len(j.rest), 0, at
	if len(j.message)+len(j.rest) > j.max || j.lines >= maxLines || at.Sub(j.at) > max(maxTime, j.wait) {
		j.giveOn(at)
	}
}

// begin opens a block with its first line.
func (j *joiner) begin(line []byte, at time.Time) {
	j.message = append(j.message, line...)
	j.at, j.last, j.lines, j.envelope = at, at, 1, j.around
	if line[0] == '{' && line[len(line)-1] == '}' { // JSON has all in one line
		j.close()
		return
	}
	j.head = j.readHead(j.message)
	if len(j.head.word) > 0 {
		j.words++
	} else if j.head.timed && j.head.level != 0 && len(j.head.logger) == 0 {
		j.nameless = true
	}
	likely := !j.nameless && bytes.ContainsFunc(j.head.word, unicode.IsLower) // AH02155 is a code
	if j.named = j.named || len(j.head.logger) > 0 || j.words > 2; (j.named || likely) && j.head.logger == nil {
		j.head.logger = j.head.word
	}
	j.prev = j.message
	j.remember(line, other)
	j.awaits = j.telling || j.head.level >= record.Error || j.leadsToTrace()
	j.inText = j.head.level != 0 && hasSuffix(line, ":")
}

func (j *joiner) readHead(line []byte) head {
	if j.stored {
		return readStoredHead(line)
	}
	return readHead(line)
}

// remember notes what the next line's kind depends on.
func (j *joiner) remember(line []byte, k kind) {
	if j.blank = blank(line); j.blank {
		return
	}
	j.trace = j.trace || k == frame
	j.telling = k != frame && (j.telling || isThrown(line))
	j.python = j.python || string(line) == pythonTrace || hasPrefix(line, `  File "`)
}

// flush gives out all that is held.
func (j *joiner) flush() {
	for j.open() {
		j.close()
	}
}

// close gives out the block, which is open. The unsure lines begin anew, and may open the next one.
func (j *joiner) close() {
	again := slices.Clone(j.rest[j.sure:])
	j.rest = j.rest[:j.sure]
	j.mixed = j.mixed || j.head.level == 0 && !j.trace
	if j.part == 0 || j.sure > 0 {
		if j.part > 0 {
			j.part++
		}
		j.give(&j.block)
	}
	at := j.last
	j.block, j.progress = block{message: j.message[:0], rest: j.rest[:0]}, progress{}
	if len(again) > 0 {
		j.addAgain(again[1:], at)
	}
}

// addAgain adds the lines that were unsure, each in its own envelope.
func (j *joiner) addAgain(lines []byte, at time.Time) {
	current, held := j.around, slices.Clone(j.held)
	for i, line := range bytes.Split(lines, []byte("\n")) {
		j.around = held[i]
		j.add(line, at)
	}
	j.around = current
}
