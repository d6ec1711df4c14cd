package reader

import (
	"bytes"
	"regexp"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Query says which records are asked for. The zero value asks for all.
type Query struct {
	Since, Until time.Time // by the clocks of the workers; zero: no limit
	record.Filter
	Run    string
	Fields map[string]string // keys and the values that they must have, as record.Record.Has compares them
	Grep   *regexp.Regexp    // matches the record as one line of text

	LastJob bool // begin at the last start of the collector
	Last    int  // only the newest ones, so many; 0: all, -1: none
	// Around is how many records before and after each match are shown as well: records of the time, the run, the apps and
	// the workers that are asked for, whatever they say.
	Around int

	// Light has Follow take at most about a twentieth of a processor. It leaves out what is written faster than it can read, and
	// says so. For the Last records it searches only the newest part of a large log.
	Light bool

	seq uint64 // of the record that Around looks for
}

// A matcher answers for one line after another. Most lines are sorted out by their first bytes, or by what stands at their
// end; few are parsed.
type matcher struct {
	Query
	since, until []byte // as they would stand in a line
	sieve        sieve
	grep         *dfa
	byWorker     bool
	whatever     bool // nothing is asked of what a record says

	// The last answers: records of one logger, and of one worker, often follow each other.
	logger, app, worker        string
	loggerPasses, workerPasses bool

	text []byte
}

func newMatcher(q Query) *matcher {
	m := &matcher{Query: q, sieve: newSieve(q), byWorker: q.Run != "" || len(q.Apps)+len(q.Workers) > 0}
	if q.Grep != nil {
		m.grep = newDFA(q.Grep)
	}
	if !q.Since.IsZero() {
		m.since = appendTime(q.Since)
	}
	if !q.Until.IsZero() {
		m.until = appendTime(q.Until)
	}
	m.whatever = q.Level <= record.Trace && len(q.Loggers)+len(q.Fields) == 0 && q.seq == 0 && q.Grep == nil
	m.loggerPasses, m.workerPasses = q.MatchLogger(""), q.MatchIdentity("", "")
	return m
}

// appendTime writes a time as the beginning of a line has it, so that the bytes can be compared.
func appendTime(t time.Time) []byte {
	return t.UTC().AppendFormat(nil, "2006-01-02T15:04:05.000000000Z")
}

func (m *matcher) match(line []byte) bool {
	return !m.harmless(line) && m.inRange(line) && m.wanted(line)
}

// harmless reports, by a single letter, that a line is at trace, debug or info where worse is asked for. That are most lines.
func (m *matcher) harmless(line []byte) bool {
	const at = len(jsonline.HeadOpen) + jsonline.TimeLen + len(jsonline.HeadLevel)
	return m.Level > record.Info && len(line) > at && (line[at] == 't' || line[at] == 'd' || line[at] == 'i')
}

// inRange reports whether a line is a record of the time, the run, the apps and the workers that are asked for.
func (m *matcher) inRange(line []byte) bool {
	if !bytes.HasPrefix(line, []byte(jsonline.HeadOpen)) || len(line) < len(jsonline.HeadOpen)+jsonline.TimeLen {
		return false // such as the rest of a line that another program has cut
	}
	t := line[len(jsonline.HeadOpen):][:jsonline.TimeLen]
	return (m.since == nil || bytes.Compare(t, m.since) >= 0) && (m.until == nil || bytes.Compare(t, m.until) < 0) &&
		(!m.byWorker || m.matchWorker(line))
}

// wanted reports whether a record says what is asked for.
func (m *matcher) wanted(line []byte) bool {
	if m.whatever {
		return line[len(line)-1] == '}'
	}
	if !m.sieve.passes(line) {
		return false
	}
	head, ok := jsonline.ScanHead(line)
	if !ok || record.Level(head.Level) < m.Level {
		return false
	}
	if m.logger != string(head.Logger) {
		m.logger = string(head.Logger)
		m.loggerPasses = m.MatchLogger(m.logger)
	}
	if !m.loggerPasses {
		return false
	}
	if m.seq > 0 {
		tail, _ := jsonline.ScanTail(line)
		return tail.Seq == m.seq
	}
	if len(m.Fields) > 0 {
		r := record.Record{Line: line}
		for key, want := range m.Fields {
			if !r.Has(key, want) {
				return false
			}
		}
	}
	if m.Grep == nil {
		return true
	}
	m.text = record.AppendText(m.text[:0], line, record.TextOptions{})
	return m.grep.match(bytes.TrimSuffix(m.text, []byte("\n")))
}

func (m *matcher) matchWorker(line []byte) bool {
	tail, ok := jsonline.ScanTail(line)
	if !ok || m.Run != "" && m.Run != string(tail.Run) {
		return false
	}
	if m.app != string(tail.App) || m.worker != string(tail.Worker) {
		m.app, m.worker = string(tail.App), string(tail.Worker)
		m.workerPasses = m.MatchIdentity(m.app, m.worker)
	}
	return m.workerPasses
}
