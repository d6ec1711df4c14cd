package filter

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/needle"
)

// A Scanner searches blocks of stored lines for the candidates to pass to a Matcher. It is not safe for concurrent use. Of all
// that the prefilter requires, it searches for what is cheapest in a sample of the log. See docs/adr/0018.
//
// A line is also a candidate without a hit if it has \u, or if it has a number with an exponent in a search for a number: 1.717e3
// is 1717. So is a line that does not begin and end as the collector writes it. Another tool may have rewritten its time or level,
// or it is torn and must be reported. That last check is a second pass, and takes about an eighth of a search.
type Scanner struct {
	prefilter   prefilter
	escape      *needle.Needle // finds \u, which can encode any character
	narrowed    bool           // the lines sampled by nameSampler are candidates regardless of their content
	nameSampler lineSampler

	plan             plan
	bytesUntilReplan int // bytes until the next sample

	// State of the current block.
	newlines []int32
	needles  []*needle.Needle
	hits     []int // offset of each needle's next occurrence
}

// NewScanner returns a Scanner for f.
func NewScanner(f Filter) *Scanner {
	return &Scanner{prefilter: newPrefilter(f), escape: needle.New(needle.AnyOf('\\'), needle.AnyOf('u')), narrowed: f.prefilterKeys != nil}
}

// Candidates yields the start offset and the newline offset of each candidate line in a block. A line is a candidate if it
// may pass the filter, or if it does not begin and end in the collector's layout. The block must consist of whole lines.
func (s *Scanner) Candidates(block []byte) iter.Seq2[int, int] {
	return func(yield func(begin, end int) bool) {
		if s.bytesUntilReplan <= 0 {
			s.replan(block)
		}
		s.bytesUntilReplan -= len(block)
		var escapes bool
		s.newlines, escapes = needle.AppendNewlineOffsets(s.newlines[:0], block)
		s.needles, s.hits = append(s.needles[:0], s.plan.needles...), s.hits[:0]
		if escapes && len(s.needles) > 0 {
			s.needles = append(s.needles, s.escape)
		}
		for range s.needles {
			s.hits = append(s.hits, -1)
		}
		begin, hit, levels := 0, s.nextHit(block, 0), s.plan.levels|1
		for _, newline := range s.newlines {
			end := int(newline)
			inPlan := levels == allLevels || hit <= end || levels>>storedLevel(block[begin:end])&1 != 0
			if inPlan || s.narrowed && s.nameSampler.shouldSample(block[begin:end]) {
				if !yield(begin, end) {
					return
				}
				if hit <= end {
					hit = s.nextHit(block, end+1)
				}
			}
			begin = end + 1
		}
	}
}

// A lineSampler picks the records whose field names feed "did you mean". It counts records by level and length, and always
// picks the first of each kind: a record with an unusual field tends to differ in one of the two.
type lineSampler [len(jsonline.LevelNames)][256]uint16

func (s *lineSampler) shouldSample(line []byte) bool {
	const step = 1024
	level := storedLevel(line)
	count := &s[level][len(line)%len(s[level])]
	*count++
	return level != 0 && *count%step == 1
}

// nextHit returns the offset of the first occurrence of any needle at or after from, or len(block) if there is none.
func (s *Scanner) nextHit(block []byte, from int) int {
	first := len(block)
	for i, n := range s.needles {
		if s.hits[i] < from {
			s.hits[i] = from + n.Index(block[from:])
		}
		first = min(first, s.hits[i])
	}
	return first
}

// A plan makes a line a candidate if it contains one of the needles, or is at one of the levels.
type plan struct {
	needles []*needle.Needle
	levels  levelSet
	cost    float64 // for the sample; checking one candidate costs 1
}

const (
	allLevels  levelSet = 0xff
	sampleSize          = 32 << 10
	// bytesPerCandidate is how much text a needle searches in the time that a Matcher needs for a line.
	bytesPerCandidate = 3000
)

// A sample is an excerpt of the log, used to estimate the cost of a plan.
type sample struct {
	text    []byte
	counts  *needle.ByteCounts
	byLevel [len(jsonline.LevelNames)]float64
}

func (s *Scanner) replan(block []byte) {
	sample := &sample{text: block[:min(len(block), sampleSize)]}
	sample.counts = needle.CountBytes(sample.text)
	for line := range bytes.Lines(sample.text) {
		sample.byLevel[storedLevel(line[:len(line)-1])]++
	}
	s.plan = sample.cheapestPlan(prefilter{all: []prefilter{{levels: allLevels}, s.prefilter}})
	s.bytesUntilReplan = 2000 * len(sample.text)
}

func (s *sample) cheapestPlan(c prefilter) (p plan) {
	switch {
	case c.needle != nil:
		c.needle.Tune(s.counts)
		p.needles = []*needle.Needle{c.needle}
		p.cost = float64(len(s.text))/bytesPerCandidate + 1/float64(c.needle.Len()) // a longer needle is rarer in the rest of the log
		for rest, n := s.text, 0; n < sampleSize/100; n++ {
			at := c.needle.Index(rest)
			if at == len(rest) {
				break
			}
			_, rest, _ = bytes.Cut(rest[at:], []byte("\n"))
			p.cost++
		}
	case c.levels != 0:
		p.levels = c.levels
		for level, n := range s.byLevel {
			p.cost += n * float64(c.levels>>level&1)
		}
	case c.oneOf != nil:
		for _, sub := range c.oneOf {
			q := s.cheapestPlan(sub)
			p = plan{append(p.needles, q.needles...), p.levels | q.levels, p.cost + q.cost}
		}
	default:
		p.cost = math.Inf(1)
		for _, sub := range c.all {
			if q := s.cheapestPlan(sub); q.cost < p.cost {
				p = q
			}
		}
	}
	return p
}

const levelOffset = len(jsonline.HeadOpen) + jsonline.TimeLen + len(jsonline.HeadLevel)

// storedLevel returns the level of a line that begins and ends in the collector's layout, and 0 for any other line. It runs
// for every line of the log, so it compares only the bytes that distinguish a record from a rewritten or torn one.
func storedLevel(line []byte) uint8 {
	const timeZoneAt = len(jsonline.HeadOpen) + jsonline.TimeLen - 1
	if len(line) < levelOffset+16 {
		return 0
	}
	l, end := &levelsByLetter[line[levelOffset]], line[len(line)-2:]
	if string(line[:8]) != `{"time":` || line[len(`{"time":"2006-01-02`)] != 'T' || string(line[timeZoneAt:timeZoneAt+8]) != `Z","leve` {
		return 0 // not the collector's time field
	}
	if binary.LittleEndian.Uint64(line[timeZoneAt+8:]) != l.text[0] || binary.LittleEndian.Uint64(line[timeZoneAt+16:]) != l.text[1] {
		return 0 // not the collector's level field
	}
	if end[0]-'0' > 9 || end[1] != '}' {
		return 0 // does not end with a seq
	}
	return l.level
}

// levelsByLetter maps a level's first letter to the level and to the 16 bytes that a line has from the last letter of the
// key "level" onwards.
var levelsByLetter = func() (table [256]struct {
	text  [2]uint64
	level uint8
}) {
	for level, name := range jsonline.LevelNames[1:] {
		text := []byte(strings.TrimPrefix(jsonline.HeadLevel, `","leve`) + name + jsonline.HeadLogger)
		table[name[0]].text = [2]uint64{binary.LittleEndian.Uint64(text), binary.LittleEndian.Uint64(text[8:])}
		table[name[0]].level = uint8(level + 1)
	}
	return table
}()
