package publisher

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// A custom formatter may mask secrets, or only lay an entry out. No exact rule tells which, since replacing a text is both a
// mask and an abbreviation. This rule errs on the side that hides:
//
//  1. If the formatter's output has every word of the message or of a field, keep that.
//  2. Otherwise format a neutral text of the same length in its place. If that is cut or omitted too, keep the original.
//  3. Otherwise store what the formatter shows there. A container, or a field that is hidden by its key, becomes hiddenText.

const hiddenText = "***"

// secretKeyPattern matches the keys under which a bare cut, as in token[:4], is a mask and not an abbreviation.
var secretKeyPattern = lazyregexp.New(`(?i)auth|card|cookie|cred|key|pass|pwd|secret|session|token`)

// mayMask reports whether f is a custom formatter that has not opted out.
func mayMask(f logrus.Formatter) bool {
	switch f := f.(type) {
	case *logrus.TextFormatter, *logrus.JSONFormatter, nil:
		return false
	case interface{ LogbraidMasks() bool }:
		return f.LogbraidMasks()
	}
	return true
}

// maskAsFormatter returns e without what f hides. It does not change e.
func maskAsFormatter(f logrus.Formatter, e *logrus.Entry, call ownCall) *logrus.Entry {
	if !mayMask(f) {
		return e
	}
	p := newMaskProbe(f, e)
	if !call.follows {
		defer p.restoreLastEntry()
		p.readFirstOutput(call.text)
		if p.showsAll() {
			return e
		}
	}
	p.prepare(call.follows)
	texts := p.fieldTexts()
	missing := p.missingWords(texts)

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

// missingWords counts the words of the message, the keys and the texts that the output lacks.
func (p *maskProbe) missingWords(texts map[string]string) wordCounts {
	missing := wordCounts{}
	missing.add(p.entry.Message, 1)
	for key, text := range texts {
		missing.add(key, 1)
		missing.add(text, 1)
	}
	missing.add(p.output, -1)
	return missing
}

// showsAll reports, without a call of the formatter, whether the output has the message and all values.
func (p *maskProbe) showsAll() bool {
	isJSON := isJSONObject(p.output)
	texts := make(map[string]string, len(p.entry.Data))
	for key, value := range p.entry.Data {
		if isContainer(value) && !showsWords(p.output, p.entry.Message+" "+key) { // see fieldTexts
			return false
		}
		texts[key] = stockText(value, isJSON)
	}
	missing := p.missingWords(texts)
	for _, text := range texts {
		if missing.hasAny(text, p.output) {
			return false
		}
	}
	return !missing.hasAny(p.entry.Message, p.output)
}

// printsAnyField reports whether the formatter prints the key or the value of a field that it does not know.
func (p *maskProbe) printsAnyField() bool {
	if p.showsFields == nil {
		output := p.format(func(e *logrus.Entry) { e.Data[p.neutral] = p.neutral })
		p.showsFields = new(p.countNeutral(output) > 0)
	}
	return *p.showsFields
}

// formatField formats the entry with another value under key.
func (p *maskProbe) formatField(key string, value any) string {
	return p.format(func(e *logrus.Entry) { e.Data[key] = value })
}

func (p *maskProbe) formatWithout(key string) string {
	return p.format(func(e *logrus.Entry) { delete(e.Data, key) })
}

// fieldFormat returns a function that formats the entry with a text under key: as an error, if only that is shown.
func (p *maskProbe) fieldFormat(key string) func(string) string {
	if _, isError := p.entry.Data[key].(error); isError && p.countNeutral(p.formatField(key, p.neutral)) == 0 {
		return func(text string) string { return p.formatField(key, errors.New(text)) }
	}
	return func(text string) string { return p.formatField(key, text) }
}

// fieldTexts returns each field as the stock formatter of the same kind prints it. It leaves out a container that this
// formatter never prints, since that may be unsafe to print, as a map that contains itself is.
func (p *maskProbe) fieldTexts() map[string]string {
	isJSON := isJSONObject(p.output)
	texts := make(map[string]string, len(p.entry.Data))
	for key, value := range p.entry.Data {
		if !isContainer(value) || p.printsAnyField() || p.countNeutral(p.fieldFormat(key)(p.neutral)) > 0 {
			texts[key] = stockText(value, isJSON)
		}
	}
	return texts
}

func stockText(value any, isJSON bool) string {
	if isJSON && isContainer(value) {
		return jsonText(value)
	}
	return fmt.Sprint(value)
}

func isJSONObject(text string) bool { return strings.HasPrefix(text, "{") && json.Valid([]byte(text)) }

func (p *maskProbe) maskMessage() string {
	return p.mask(p.entry.Message, func(text string) string {
		return p.format(func(e *logrus.Entry) { e.Message = text })
	})
}

// maskField returns text, which is that of a field's value, or what the log gets instead of the value.
func (p *maskProbe) maskField(key, text string) string {
	if p.omitsType(key) {
		return text
	}
	if p.hidesByKey(key, text) {
		return hiddenText
	}
	value := p.entry.Data[key]
	switch value.(type) {
	case nil, bool, float32, float64, time.Time, time.Duration: // layouts round these, or have their own notation
		return text
	}
	shown := p.mask(text, p.fieldFormat(key))
	raw, isBytes := value.([]byte)
	if shown == text || isBytes && showsWords(shown, string(raw)) {
		return text
	}
	if json.Valid([]byte(shown)) { // a text layout may print values as JSON, and the reverse
		if shown == jsonText(value) {
			return text
		}
	} else if showsWords(shown, fmt.Sprint(value)) {
		return text
	}
	if isContainer(value) && !isBytes {
		return hiddenText // as text, its other members would escape their tags and the publisher's rules
	}
	return shown
}

// An unknownType is one that no formatter can have a case for.
type unknownType string

// omitsType reports whether a field is omitted only because the formatter prints no more than some types, such as strings.
func (p *maskProbe) omitsType(key string) bool {
	var twin any = unknownType(p.neutral)
	switch p.entry.Data[key].(type) {
	case string:
		return false
	case error:
		twin = errors.New(p.neutral)
	}
	return p.countNeutral(p.formatField(key, twin)) == 0 && p.countNeutral(p.formatField(key, p.neutral)) > 0 &&
		shapeOf(p.output) == shapeOf(p.formatWithout(key))
}

// hidesByKey reports whether the formatter shows less of a neutral text under this key than under another.
func (p *maskProbe) hidesByKey(key, text string) bool {
	twin := neutralTwin(text, p.neutral)
	output := p.fieldFormat(key)(twin)
	shown := p.countNeutral(output)
	if shown == p.countNeutral(twin) {
		return false
	}
	if shown == 0 {
		return p.printsAnyField() && !p.printsByType(key, output)
	}
	elsewhere := p.format(func(e *logrus.Entry) {
		delete(e.Data, key)
		e.Data["other"] = twin
	})
	if shown >= p.countNeutral(elsewhere) {
		return false
	}
	n, isCut := bareCut(output, twin, p.neutral)
	abbreviates := isCut && strings.Contains(p.output, text[:min(n, len(text))]) && !addsStars(output, elsewhere)
	return !abbreviates || secretKeyPattern.MatchString(key)
}

// printsByType reports whether the formatter prints a number or a time for a field whose type it asserts. It then fails on a
// text in that place, or skips it, which is no sign of a mask. withText is its output for such a text.
func (p *maskProbe) printsByType(key, withText string) bool {
	value := p.entry.Data[key]
	if _, isTime := value.(time.Time); !isTime && !isNumber(value) {
		return false
	}
	without := p.formatWithout(key)
	if withText != "" && shapeOf(withText) != shapeOf(without) {
		return false
	}
	return shapeOf(p.output).numbers() > shapeOf(without).numbers() && !addsStars(p.output, without)
}

func isNumber(value any) bool {
	v := reflect.ValueOf(value)
	return v.CanInt() || v.CanUint() || v.CanFloat()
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
