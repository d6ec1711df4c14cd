package publisher

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"

	"github.com/sirupsen/logrus"
)

// A custom formatter may mask secrets, or only lay an entry out. No exact rule tells which, since replacing a text is both a
// mask and an abbreviation. This rule errs on the side that hides:
//
//  1. Format a copy of the entry. If the output has every word of the message or of a field, keep that.
//  2. Otherwise format a neutral text of the same length in its place. If that is cut or omitted too, keep the original.
//  3. Otherwise store what the formatter shows there. A container, or a field that is hidden by its key, becomes hiddenText.

const hiddenText = "***"

// probeEntries are the copies that a maskProbe is formatting. A custom formatter may wrap ours, which must make no record of them.
var probeEntries entrySet

// A maskProbe finds what a formatter hides of one entry.
type maskProbe struct {
	formatter logrus.Formatter
	entry     logrus.Entry // a copy, of which each call of the formatter gets its own copy
	output    string       // the formatter's text for entry
	neutral   string       // a word that output lacks

	showsFields *bool // the result of printsAnyField, once it is known
}

// maskAsFormatter returns e without what f hides. It does not change e.
func maskAsFormatter(f logrus.Formatter, e *logrus.Entry) *logrus.Entry {
	switch f.(type) {
	case *logrus.TextFormatter, *logrus.JSONFormatter, nil:
		return e
	}
	p := newMaskProbe(f, e)
	texts := p.fieldTexts()
	missing := wordCounts{}
	missing.add(e.Message, 1)
	for key, text := range texts {
		missing.add(key, 1)
		missing.add(text, 1)
	}
	missing.add(p.output, -1)

	masked := copyEntry(e)
	if missing.hasAny(e.Message, p.output) {
		masked.Message = p.maskMessage()
	}
	for key, text := range texts {
		if !missing.hasAny(text, p.output) {
			continue
		}
		shown := p.maskField(key, text)
		if shown == text {
			continue
		}
		masked.Data[key] = shown
		if _, isError := e.Data[key].(error); isError {
			masked.Data[key] = errors.New(shown)
		}
	}
	return masked
}

func newMaskProbe(f logrus.Formatter, e *logrus.Entry) *maskProbe {
	p := &maskProbe{formatter: f, entry: *copyEntry(e)}
	p.entry.Time = e.Time.Truncate(time.Second) // the fraction could be taken for a number that was masked
	for proxy := proxyOf(e.Logger); proxy != nil; proxy = proxyOf(proxy.logger) {
		p.entry.Logger = proxy.logger
	}
	p.output = p.format(func(*logrus.Entry) {})
	if p.output == "" { // a value such as NaN fails a JSON layout, whose masks must still apply to the rest
		for key, value := range p.entry.Data {
			if _, isError := value.(error); !isError && jsonText(value) == "" {
				p.entry.Data[key] = "unsupported"
			}
		}
		p.output = p.format(func(*logrus.Entry) {})
	}
	p.neutral = "zq"
	for lower := lowerASCII(p.output); strings.Contains(lower, p.neutral); {
		p.neutral += "j"
	}
	return p
}

func copyEntry(e *logrus.Entry) *logrus.Entry {
	c := *e
	c.Data = make(logrus.Fields, len(e.Data))
	maps.Copy(c.Data, e.Data)
	return &c
}

// format returns the formatter's text for a changed copy of the entry, without colours, or "" if the formatter fails.
func (p *maskProbe) format(change func(*logrus.Entry)) string {
	e := copyEntry(&p.entry)
	change(e)
	e.Buffer = new(bytes.Buffer)
	probeEntries.add(e.Buffer)
	defer probeEntries.remove(e.Buffer)
	defer func() { _ = recover() }() // it may assert the type of a value that was changed
	text, err := p.formatter.Format(e)
	if err != nil {
		return ""
	}
	return withoutColors(string(text))
}

func (p *maskProbe) countNeutral(output string) int {
	return strings.Count(lowerASCII(output), p.neutral)
}

// printsAnyField reports whether the formatter prints the key or the value of a field that it does not know.
func (p *maskProbe) printsAnyField() bool {
	if p.showsFields == nil {
		output := p.format(func(e *logrus.Entry) { e.Data[p.neutral] = p.neutral })
		p.showsFields = new(p.countNeutral(output) > 0)
	}
	return *p.showsFields
}

func (p *maskProbe) fieldFormat(key string) func(string) string {
	return func(text string) string {
		return p.format(func(e *logrus.Entry) { e.Data[key] = text })
	}
}

// fieldTexts returns each field as the stock formatter of the same kind prints it. It leaves out a container that this
// formatter never prints, since that may be unsafe to print, as a map that contains itself is.
func (p *maskProbe) fieldTexts() map[string]string {
	isJSON := strings.HasPrefix(p.output, "{") && json.Valid([]byte(p.output))
	texts := make(map[string]string, len(p.entry.Data))
	for key, value := range p.entry.Data {
		switch {
		case !isContainer(value):
			texts[key] = fmt.Sprint(value)
		case !p.printsAnyField() && p.countNeutral(p.fieldFormat(key)(p.neutral)) == 0:
		case isJSON:
			texts[key] = jsonText(value)
		default:
			texts[key] = fmt.Sprint(value)
		}
	}
	return texts
}

func (p *maskProbe) maskMessage() string {
	return p.mask(p.entry.Message, func(text string) string {
		return p.format(func(e *logrus.Entry) { e.Message = text })
	})
}

// maskField returns text, which is that of a field's value, or what the log gets instead of the value.
func (p *maskProbe) maskField(key, text string) string {
	if p.hidesByKey(key, text) {
		return hiddenText
	}
	value := p.entry.Data[key]
	switch value.(type) {
	case nil, bool, float32, float64, time.Time, time.Duration: // layouts round these, or have their own notation
		return text
	}
	shown := p.mask(text, p.fieldFormat(key))
	if shown == text {
		return text
	}
	if json.Valid([]byte(shown)) { // a text layout may print values as JSON, and the reverse
		if shown == jsonText(value) {
			return text
		}
	} else if showsWords(shown, fmt.Sprint(value)) {
		return text
	}
	if _, isBytes := value.([]byte); isContainer(value) && !isBytes {
		return hiddenText // as text, its other members would escape their tags and the publisher's rules
	}
	return shown
}

// hidesByKey reports whether the formatter shows less of a neutral text under this key than under another.
func (p *maskProbe) hidesByKey(key, text string) bool {
	twin := neutralTwin(text, p.neutral)
	shown := p.countNeutral(p.fieldFormat(key)(twin))
	if shown == 0 {
		return p.printsAnyField()
	}
	return shown < p.countNeutral(twin) && shown < p.countNeutral(p.format(func(e *logrus.Entry) {
		delete(e.Data, key)
		e.Data["other"] = twin
	}))
}

// mask returns what the output has in place of text, or text if the formatter shows, cuts or omits it as it does any text.
// formatWith formats the entry with another text in that place.
func (p *maskProbe) mask(text string, formatWith func(string) string) string {
	twin := neutralTwin(text, p.neutral)
	before, twinShown, after := cutAround(formatWith(twin), p.neutral)
	if twinShown == "" {
		return text
	}
	// Markers find the place even if the rest of the output varies, as with a clock or the order of a map. But they upset a mask
	// that matches only a whole text, so their result counts only if the output has it too.
	_, marked, _ := cutAround(formatWith(p.neutral+" "+text+" "+p.neutral), p.neutral)
	shown := between(p.output, before, after)
	if p.countNeutral(marked) == 2 {
		inner := strings.TrimSpace(marked[len(p.neutral) : len(marked)-len(p.neutral)])
		if strings.Contains(p.output, inner) {
			shown = inner
		}
	}
	shown = unquote(shown, text)

	if n := p.countNeutral(twinShown); n < p.countNeutral(twin) {
		if showsStart(shown, text, n*(len(p.neutral)+1)-1) {
			return text
		}
	} else if showsWords(shown, text) {
		return text
	}
	if shown == "" {
		return hiddenText
	}
	return shown
}

func isContainer(value any) bool {
	if _, isError := value.(error); isError {
		return false
	}
	switch reflect.ValueOf(value).Kind() {
	case reflect.Array, reflect.Map, reflect.Pointer, reflect.Slice, reflect.Struct:
		return true
	}
	return false
}

// jsonText returns a value as JSON, or "" if it has no such form.
func jsonText(value any) string {
	defer func() { _ = recover() }() // of a MarshalJSON that the formatter may never call
	text, _ := json.Marshal(value)
	return string(text)
}
