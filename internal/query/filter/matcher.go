package filter

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Matcher applies a filter to lines in the collector's layout, for one goroutine. Most lines are sorted out by their first
// bytes, or by what stands at their end; few are parsed.
type Matcher struct {
	f            Filter
	since, until []byte // as they would stand in a line
	sieve        sieve
	grep         *dfa
	byWorker     bool
	misfits      []int // for each condition, the records that only the type of its field kept out

	// The last answers: records of one logger, and of one worker, often follow each other.
	logger, app, worker        string
	loggerPasses, workerPasses bool

	tail jsonline.TailScanner
	text []byte
}

// NewMatcher prepares a filter.
func NewMatcher(f Filter) *Matcher {
	m := &Matcher{f: f, sieve: newSieve(f), byWorker: f.Run != "" || len(f.Apps)+len(f.Workers) > 0, misfits: make([]int, len(f.Where))}
	if f.Grep != nil {
		m.grep = newDFA(f.Grep)
	}
	if !f.Since.IsZero() {
		m.since = f.Since.UTC().AppendFormat(nil, jsonline.TimeLayout)
	}
	if !f.Until.IsZero() {
		m.until = f.Until.UTC().AppendFormat(nil, jsonline.TimeLayout)
	}
	m.loggerPasses, m.workerPasses = f.MatchLogger(""), f.MatchIdentity("", "")
	return m
}

// Match reports whether a line, without its newline, passes the filter.
func (m *Matcher) Match(line []byte) bool {
	return !m.harmless(line) && m.InScope(line) && m.matchHead(line) && m.sieve.passes(line) && m.matchText(line) && m.matchFields(line)
}

// harmless reports, by a single letter, that a line is at trace, debug or info where worse is asked for. That are most lines.
func (m *Matcher) harmless(line []byte) bool {
	const at = len(jsonline.HeadOpen) + jsonline.TimeLen + len(jsonline.HeadLevel)
	return m.f.Level > record.Info && len(line) > at && (line[at] == 't' || line[at] == 'd' || line[at] == 'i')
}

// InScope reports whether a line is of the time, the run, the apps and the workers that are asked for, whatever it says. Such
// lines are the context of a match.
func (m *Matcher) InScope(line []byte) bool {
	if !bytes.HasPrefix(line, []byte(jsonline.HeadOpen)) || len(line) < len(jsonline.HeadOpen)+jsonline.TimeLen {
		return false
	}
	t := line[len(jsonline.HeadOpen):][:jsonline.TimeLen]
	return (m.since == nil || bytes.Compare(t, m.since) >= 0) && (m.until == nil || bytes.Compare(t, m.until) < 0) &&
		(!m.byWorker || m.matchWorker(line))
}

func (m *Matcher) matchWorker(line []byte) bool {
	if !m.tail.Scan(line) { // a foreign record that was read over NATS has no run and seq
		r, _ := record.Parse(line)
		return (m.f.Run == "" || m.f.Run == r.Run) && m.f.MatchIdentity(r.App, r.Worker)
	}
	if m.f.Run != "" && m.f.Run != string(m.tail.Run) {
		return false
	}
	if m.app != string(m.tail.App) || m.worker != string(m.tail.Worker) {
		m.app, m.worker = string(m.tail.App), string(m.tail.Worker)
		m.workerPasses = m.f.MatchIdentity(m.app, m.worker)
	}
	return m.workerPasses
}

func (m *Matcher) matchHead(line []byte) bool {
	if m.f.Level <= record.Trace && len(m.f.Loggers) == 0 {
		return true
	}
	head, ok := jsonline.ScanHead(line)
	if !ok || record.Level(head.Level) < m.f.Level {
		return false
	}
	if m.logger != string(head.Logger) {
		m.logger = string(head.Logger)
		m.loggerPasses = m.f.MatchLogger(m.logger)
	}
	return m.loggerPasses
}

func (m *Matcher) matchFields(line []byte) bool {
	misfit := -1
	for i := range m.f.Where {
		c := &m.f.Where[i]
		value := jsonline.Lookup(line, c.key)
		if value == nil {
			return false
		}
		if holds, fits := c.test(value); !fits && c.orders() {
			misfit = i
		} else if !holds {
			return false
		}
	}
	if misfit >= 0 {
		m.misfits[misfit]++
	}
	return misfit < 0
}

// matchText tries each form in which people see a record: the lines that "logs" shows, those as one line, that with quotes as
// they were logged, and the stored message, of which the text may leave out a part.
func (m *Matcher) matchText(line []byte) bool {
	if m.grep == nil {
		return true
	}
	m.text = record.AppendText(m.text[:0], line, record.TextOptions{Stack: true})
	lines := 0
	for shown := range bytes.Lines(m.text) {
		if lines++; m.grep.match(shown[:len(shown)-1]) {
			return true
		}
	}
	if lines > 1 {
		m.text = record.AppendText(m.text[:0], line, record.TextOptions{})
	}
	flat, quote := m.text[:len(m.text)-1], []byte(`\"`)
	if lines > 1 && m.grep.match(flat) || bytes.Contains(flat, quote) && m.grep.match(bytes.ReplaceAll(flat, quote, quote[1:])) {
		return true
	}
	head, _ := jsonline.ScanHead(line)
	fields := jsonline.Scanner{B: line, At: head.Rest, N: 1}
	_, msg, ok := fields.Next()
	if !ok || msg[0] != '"' {
		return false
	}
	msg = jsonline.Unescape(msg[1 : len(msg)-1])
	return (m.grep.anchors || !bytes.Contains(flat, msg)) && m.grep.match(msg)
}

// Misfits says how many records the matchers of one filter left out because a field could not be ordered against a value.
func Misfits(matchers ...*Matcher) (notes []string) {
	for i, c := range matchers[0].f.Where {
		n := 0
		for _, m := range matchers {
			n += m.misfits[i]
		}
		if note := fmt.Sprintf("records left out because %s: %d", c.mismatch(), n); n > 0 && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}
