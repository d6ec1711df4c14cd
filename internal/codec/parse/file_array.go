package parse

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// maxPrintedList is the length in bytes above which an array on one line is no list that a program has printed.
const maxPrintedList = maxFileRecordBytes / 2

// ErrRowTooLarge is the reason why a FileParser has stopped within a JSON array.
var ErrRowTooLarge = fmt.Errorf("an object in its JSON array is larger than %d MiB", maxFileObjectBytes>>20)

// An arraySplitter finds the objects in a text that begins with a JSON array of objects, in any layout. More arrays may follow, and
// the last one may lack its end. All other text is passed on unchanged.
//
// A program may print a list as its first line. So an array on the first line is held, and is text if any text follows it.
//
// Text is pushed in pieces, and Python writes NaN, which rules out a json.Decoder. The splitter only matches brackets and quotes.
type arraySplitter struct {
	onText   func(text []byte)
	onObject func(object []byte) (isValid bool)

	state       arrayState
	depth       int // of open brackets: 1 between the objects of an array
	held        []byte
	objects     [][2]int // the bounds of the complete objects in held
	objectStart int      // in held
	isConfirmed bool     // the text has had an object, or consists of empty arrays
	isInRows    bool     // the open array has had an object, so its punctuation is no text
}

type arrayState uint8

const (
	inSyntax    arrayState = iota // outside of strings
	inString                      //
	inEscape                      // after a backslash in a string
	inTextLine                    // the rest of the line is text
	withoutRows                   // all the rest is text
	rowTooLarge                   // all the rest is ignored
)

// feed takes the next bytes.
func (s *arraySplitter) feed(b []byte) {
	for len(b) > 0 && s.state != rowTooLarge {
		switch s.state {
		case withoutRows:
			s.onText(b)
			return
		case inTextLine:
			line, rest, isWhole := bytes.Cut(b, []byte("\n"))
			s.onText(b[:min(len(line)+1, len(b))])
			if isWhole {
				s.state = inSyntax
			}
			b = rest
		default:
			b = s.scan(b)
		}
	}
}

// scan takes bytes for as long as they may belong to an array, and returns the rest.
func (s *arraySplitter) scan(b []byte) (rest []byte) {
	for len(b) > 0 && s.state < inTextLine {
		n := 0
		if s.state == inString {
			n = min(jsonline.PlainEnd(b, 0), len(b)-1)
		}
		s.held = append(s.held, b[:n+1]...)
		if !s.advance(b[n]) {
			s.releaseText()
		} else if len(s.held) > maxFileObjectBytes {
			s.state, s.held = rowTooLarge, nil
		}
		b = b[n+1:]
	}
	return b
}

// advance takes the last byte of held, and reports whether it fits into an array of objects.
func (s *arraySplitter) advance(c byte) bool {
	switch {
	case s.state == inEscape:
		s.state = inString
	case s.state == inString && c == '\\':
		s.state = inEscape
	case s.state == inString && c == '"':
		s.state = inSyntax
	case s.state == inString:
		return c != '\n'
	case s.depth > 1:
		return s.advanceInObject(c)
	case s.depth == 0 && c == '[':
		s.depth, s.isInRows = 1, false
	case s.depth == 1 && c == '{':
		s.depth, s.objectStart = 2, len(s.held)-1
	case s.depth == 1 && (c == ',' || c == ']'), c == '\n':
		if c == ']' {
			s.depth = 0
		}
		if s.isInRows {
			s.held = s.held[:0]
		}
	default:
		return isSpace(c) || c == '\r'
	}
	return true
}

// bareBytes are the other bytes that an object may have outside of its strings.
const bareBytes = " \n:,0123456789.\t\r+-eE" + "true" + "false" + "null" + "NaN" + "Infinity"

func (s *arraySplitter) advanceInObject(c byte) bool {
	switch c {
	case '"':
		s.state = inString
	case '{', '[':
		s.depth++
	case '}', ']':
		s.depth--
		return s.depth > 1 || s.endObject()
	default:
		return strings.IndexByte(bareBytes, c) >= 0
	}
	return true
}

// endObject takes the object that ends held, and reports false if it is invalid.
func (s *arraySplitter) endObject() bool {
	previousEnd := 0
	if n := len(s.objects); n > 0 {
		previousEnd = s.objects[n-1][1]
	}
	s.objects = append(s.objects, [2]int{s.objectStart, len(s.held)})
	isMultiline := bytes.IndexByte(bytes.TrimSpace(s.held[max(previousEnd-1, 0):]), '\n') >= 0
	if s.isConfirmed || isMultiline || len(s.held) > maxPrintedList {
		return s.releaseObjects()
	}
	return true
}

// releaseObjects passes on the complete objects, and keeps what follows them. It stops at an invalid one, and then reports false.
func (s *arraySplitter) releaseObjects() (allValid bool) {
	taken := 0
	allValid = true
	for _, o := range s.objects {
		if !s.onObject(s.held[o[0]:o[1]]) {
			allValid = false
			break
		}
		taken = o[1]
		s.isConfirmed, s.isInRows = true, true
	}
	s.held, s.objects = slices.Delete(s.held, 0, taken), s.objects[:0]
	return allValid
}

// releaseText passes on what is held as text. The rest of its line follows.
func (s *arraySplitter) releaseText() {
	s.onText(s.held)
	switch {
	case !s.isConfirmed:
		s.state = withoutRows
	case hasSuffix(s.held, "\n"):
		s.state = inSyntax
	default:
		s.state = inTextLine
	}
	s.held, s.objects = s.held[:0], nil
	if s.isInRows && s.depth > 0 { // an array goes on after a damaged object
		s.depth = 1
	} else {
		s.depth, s.isInRows = 0, false
	}
}

// releaseArrays passes on the arrays that are complete, as if no text followed them.
func (s *arraySplitter) releaseArrays() {
	if s.depth > 0 || isBlank(s.held) {
		return
	}
	if s.releaseObjects() {
		s.held, s.isConfirmed = s.held[:0], true
	} else {
		s.releaseText()
	}
}

// end passes on everything that is held. An object without its end is text.
func (s *arraySplitter) end() {
	s.releaseArrays()
	if s.state < inTextLine {
		s.releaseObjects()
		s.releaseText()
	}
}
