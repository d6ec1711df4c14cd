package recordtext

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A textLayout is a parsed layout.
type textLayout struct {
	parts  []layoutPart
	suffix string   // the literal text after the last placeholder
	placed []string // keys that have their own placeholder, and that {fields} leaves out
}

// A layoutPart is a placeholder, with the literal text before it.
type layoutPart struct {
	prefix string
	kind   placeholder
	key    string // of placeField
	width  int    // in characters; 0 means no padding
}

// A placeholder is an index of placeholderNames.
type placeholder int

const (
	placeTime placeholder = iota
	placeDate
	placeClock
	placeMillis
	placeLevel
	placeLevelName
	placeLogger
	placeApp
	placeWorker
	placeCaller
	placeMsg
	placeError
	placeFields
	placeField
)

var placeholderNames = [...]string{
	placeTime: "time", placeDate: "date", placeClock: "clock", placeMillis: "ms",
	placeLevel: "level", placeLevelName: "levelname",
	placeLogger: "logger", placeApp: "app", placeWorker: "worker", placeCaller: "caller",
	placeMsg: "msg", placeError: "error", placeFields: "fields", placeField: "field.NAME",
}

const maxLayoutWidth = 200

// parseLayout parses a text such as "{date} {clock},{ms} {level:5} {msg}{fields}".
func parseLayout(text string) (*textLayout, error) {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return classOf(r) == escapedRune && r != '\t' }) {
		return nil, fmt.Errorf("%q has an unprintable character", text)
	}
	if strings.IndexAny(text, " \t") == 0 {
		return nil, errors.New("begins with a space or tab, but only the lines of a stack are indented")
	}
	if strings.HasPrefix(text, "{fields}") {
		return nil, errors.New("begins with {fields} and so with a space, but only the lines of a stack are indented")
	}
	l := &textLayout{}
	literal, rest := cutLiteral(text)
	for rest != "" {
		if rest[0] == '}' {
			return nil, errors.New("has a } without a {; write a brace as }}")
		}
		inside, after, closed := strings.Cut(rest[1:], "}")
		if !closed || strings.Contains(inside, "{") {
			return nil, errors.New("has a { without a }; write a brace as {{")
		}
		part, err := parsePlaceholder(inside)
		if err != nil {
			return nil, err
		}
		part.prefix = literal
		l.add(part)
		literal, rest = cutLiteral(after)
	}
	if len(l.parts) == 0 {
		return nil, fmt.Errorf("%q has no placeholder, such as {msg}", text)
	}
	l.suffix = literal
	return l, nil
}

func (l *textLayout) add(p layoutPart) {
	l.parts = append(l.parts, p)
	switch p.kind {
	case placeField:
		l.placed = append(l.placed, p.key)
	case placeError, placeCaller:
		l.placed = append(l.placed, placeholderNames[p.kind])
	}
}

// cutLiteral cuts text before its first single brace. A doubled brace is a literal one.
func cutLiteral(text string) (literal, rest string) {
	var b strings.Builder
	for text != "" {
		if strings.HasPrefix(text, "{{") || strings.HasPrefix(text, "}}") {
			text = text[1:]
		} else if text[0] == '{' || text[0] == '}' {
			break
		}
		b.WriteByte(text[0])
		text = text[1:]
	}
	return b.String(), text
}

// parsePlaceholder parses NAME or NAME:WIDTH.
func parsePlaceholder(text string) (layoutPart, error) {
	name, width, hasWidth := strings.Cut(text, ":")
	p := layoutPart{kind: placeholder(slices.Index(placeholderNames[:], name))}
	if key, ok := strings.CutPrefix(name, "field."); ok && key != "" {
		p = layoutPart{kind: placeField, key: key}
	}
	switch {
	case p.kind < 0:
		return p, fmt.Errorf("{%s} is not one of %s", name, strings.Join(placeholderNames[:], ", "))
	case !hasWidth:
		return p, nil
	case p.kind == placeFields:
		return p, errors.New("{fields} takes no width")
	}
	n, err := strconv.ParseUint(width, 10, 16)
	if err != nil || width[0] == '0' || n > maxLayoutWidth { // in other format languages, 03 pads with zeros
		return p, fmt.Errorf("{%s} needs a width from 1 to %d after the colon, such as {%s:12}", text, maxLayoutWidth, name)
	}
	p.width = int(n)
	return p, nil
}
