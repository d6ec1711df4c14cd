package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// Programs compose heads from a format string: time, level, logger, process and thread in any order, with the same few
// separators. The headScanner stops at a bare name, since a sentence may begin there. The rules here look further, but
// require other evidence: the level spelled out in capitals, in a separate column.

// A column is a name in a head, with the separator that follows it.
type column struct{ name, gap []byte }

// maxColumns is how many names may precede the level.
const maxColumns = 3

// cutColumn returns the column that b begins with, and what follows it.
func cutColumn(b []byte) (column, []byte) {
	n := nameLen(b)
	end := n + gapLen(b[n:])
	return column{b[:n], b[n:end]}, b[end:]
}

func gapLen(b []byte) int {
	for i, c := range b {
		if !isGapByte(c) {
			return i
		}
	}
	return len(b)
}

func isGapByte(c byte) bool {
	switch c {
	case ' ', '\t', '|', ':', '[', ']', '-':
		return true
	}
	return false
}

// delimited reports whether the column is followed by a separator other than a single space.
func (c column) delimited() bool { return len(c.gap) > 0 && string(c.gap) != " " }

// separator returns the gap after the column, without spaces.
func (c column) separator() string { return unsafeString(bytes.TrimSpace(c.gap)) }

// readColumns completes the head from b, which is the line without its leading time, if any.
func (s *headScanner) readColumns(b []byte) {
	timed := s.stampEnd > 0
	if timed {
		b = b[gapLen(b):]
	} else if startsWithLowercaseProse(b) {
		return
	}
	var before [maxColumns]column
	for n := 0; ; n++ {
		var c column
		c, b = cutColumn(b)
		if level := levelInCapitals(c.name); level != 0 {
			if level == s.level || s.level == 0 && s.isLevelColumn(before[:n], c) {
				if s.level == 0 { // the scanner has run into the message
					s.level, s.logger = level, nil
				}
				s.setLoggerFromColumns(before[:n], c, b)
			}
			return
		}
		if len(c.name) == 0 || n == maxColumns {
			return
		}
		if !timed && !c.delimited() {
			return
		}
		before[n] = c
	}
}

// startsWithLowercaseProse is a fast check for plain text: a word that does not begin with a capital, one space, another word.
func startsWithLowercaseProse(b []byte) bool {
	if len(b) == 0 || b[0] <= 'Z' {
		return false
	}
	n := nameLen(b)
	return n+1 < len(b) && b[n] == ' ' && isLetter(b[n+1])
}

func levelInCapitals(name []byte) record.Level {
	switch string(name) {
	case "DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL", "TRACE":
		return levelByWord(name)
	case "SUCCESS": // Loguru's
		return record.Info
	}
	return 0
}

// isLevelColumn reports whether level is a column of the head, rather than a word of a sentence.
func (s *headScanner) isLevelColumn(before []column, level column) bool {
	const width = len("CRITICAL ") // of %(levelname)-8s and its space
	padded := level.separator() == "" && len(level.name)+len(level.gap) == width
	if s.stampEnd > 0 {
		names := 0
		for _, c := range before {
			if !isProcessOrThreadName(c.name) && !c.delimited() {
				names++
			}
		}
		if names > 1 {
			return false
		}
		afterAsctime := s.isAsctime && len(level.gap) > 0
		return padded || level.delimited() || afterAsctime
	}
	if len(before) == 0 {
		return false
	}
	return padded || level.separator() != "" && level.separator() == before[0].separator()
}

// setLoggerFromColumns finds the logger before the level, or in rest, which follows it.
func (s *headScanner) setLoggerFromColumns(before []column, level column, rest []byte) {
	for _, c := range before {
		switch bracketed := bytes.IndexByte(c.gap, ']') >= 0; {
		case isProcessOrThreadName(c.name):
		case bracketed && s.isThread(c.name):
		case s.stampEnd == 0 && !s.isLevelColumn(before, level):
		default:
			s.logger, s.head.loggerCandidate = c.name, nil
			return
		}
	}
	next, rest := cutColumn(rest)
	for len(next.name) > 0 && isProcessOrThreadName(next.name) && next.delimited() {
		next, rest = cutColumn(rest)
	}
	switch separator := level.separator(); {
	case s.logger != nil || isProcessOrThreadName(next.name):
	case separator == "|" && (next.separator() == "|" || string(next.gap) == ":"): // Loguru has name:function:line
		s.logger = next.name
	case separator == "-" && next.separator() == "-":
		s.head.loggerCandidate = next.name
	}
}

// isThread reports whether a name in brackets is a thread's: it is "main", or the head already has a possible logger.
func (s *headScanner) isThread(name []byte) bool {
	return s.logger != nil || s.head.loggerCandidate != nil || string(name) == "main"
}

// isProcessOrThreadName reports whether a name is more likely that of a process or thread than of a logger: 4711, MainThread,
// ForkPoolWorker-3, ThreadPoolExecutor-0_1.
func isProcessOrThreadName(name []byte) bool {
	stem := bytes.TrimRight(name, "0123456789_")
	numbered := len(stem) == 0 || jsonline.IsDigit(name[0]) || hasSuffix(stem, "-")
	return numbered || string(name) == "MainProcess" || string(name) == "MainThread"
}
