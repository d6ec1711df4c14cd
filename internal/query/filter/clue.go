package filter

import (
	"bytes"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/needle"
	"github.com/logbraid/logbraid/pkg/record"
)

// A clue is a necessary condition for a line to pass a filter, or to be counted by Warnings. It is valid only for lines that
// begin in the collector's layout and have no \u escape. The zero value requires nothing.
type clue struct {
	needle *needle.Needle
	levels levelSet // if not 0, the line is at one of these levels
	all    []clue
	oneOf  []clue
}

// A levelSet has a bit for each level.
type levelSet uint8

// passes reports whether one line may meet the clue. It ignores levels. A line that passes still needs the full check.
func (c *clue) passes(line []byte) bool {
	return c.foundIn(line) || bytes.Contains(line, []byte(`\u`)) // \u can encode any character
}

func (c *clue) foundIn(line []byte) bool {
	if c.needle != nil {
		return c.needle.Index(line) < len(line)
	}
	for i := range c.all {
		if !c.all[i].foundIn(line) {
			return false
		}
	}
	for i := range c.oneOf {
		if c.oneOf[i].foundIn(line) {
			return true
		}
	}
	return c.oneOf == nil
}

func cluesOf(f Filter) clue {
	if f.narrowKeys != nil {
		return oneOf(f.narrowKeys, keyClue)
	}
	all := []clue{textClue(f.Run), namesClue(f.Loggers), namesClue(f.Apps), namesClue(f.Workers), grepClue(f.Grep)}
	if f.Extract == nil { // otherwise the expression may refer to derived fields, which are not in the line
		all = append(all, exprClue(f.Expr))
	}
	if f.Level > record.Trace {
		all = append(all, levelClue(func(l record.Level) bool { return l >= f.Level }))
	}
	return clue{all: all}
}

func oneOf[E any](list []E, clueOf func(E) clue) (c clue) {
	for _, e := range list {
		c.oneOf = append(c.oneOf, clueOf(e))
	}
	return c
}

func exprClue(e *Expr) (c clue) {
	switch {
	case e == nil:
	case e.op == exprAnd:
		c.all = oneOf(e.subs, exprClue).oneOf
	case e.op == exprOr:
		c = oneOf(e.subs, exprClue)
	case e.op == exprField:
		c = comparisonClue(e.field)
	case e.op == exprText:
		c = grepClue(e.text)
	}
	return c
}

func comparisonClue(c *comparison) clue {
	if c.key == "level" {
		t := newFieldTest(c)
		return levelClue(func(l record.Level) bool { return t.test(jsonline.AppendString(nil, l.String())) != no })
	}
	literal := !c.negated && !c.asNumber && c.regexp == nil
	if !literal || c.key == wire.JobField {
		return keyClue(c.key)
	}
	values := oneOf(c.values, valueClue)
	for _, parts := range c.patterns {
		values.oneOf = append(values.oneOf, textClue(strings.Join(parts, " ")))
	}
	return clue{all: []clue{values, keyClue(c.key)}}
}

func levelClue(passes func(record.Level) bool) clue {
	c := clue{levels: 1} // bit 0 is no level; it keeps an empty set distinct from the zero clue
	for l := record.Trace; l <= record.Panic; l++ {
		if passes(l) {
			c.levels |= 1 << l
		}
	}
	return c
}

func keyClue(key string) clue {
	if key == wire.JobField { // derived, so not in the line
		return clue{}
	}
	if strings.HasPrefix(key, "fields.") { // the rest is a key that every record has
		return textClue("fields")
	}
	key = key[strings.LastIndexByte(key, '.')+1:]
	switch {
	case key == "msg": // a line without msg is given one
		return clue{}
	case strings.ContainsFunc(key, mayDiffer):
		return textClue(key)
	}
	return wordClue(key + `"`)
}

func valueClue(c Condition) clue {
	if c.op != "=" || c.guessed { // Warnings reports a guessed unit even if no value is equal
		return clue{}
	}
	texts := slices.Compact([]string{c.text, c.typed})
	if c.number == nil {
		return oneOf(texts, textClue)
	}
	plain := c.number.Append(nil)
	if bytes.ContainsRune(plain, 'e') {
		return clue{}
	}
	spellings := oneOf(slices.DeleteFunc(texts, func(text string) bool { return text == string(plain) }), textClue)
	spellings.oneOf = append(spellings.oneOf, numberClues(bytes.TrimPrefix(plain, []byte("-")))...)
	return spellings
}

// numberClues covers every JSON spelling of a number: it either begins with the digits of the shortest spelling, or has an
// exponent.
func numberClues(plain []byte) []clue {
	const digits = "0123456789"
	digit := needle.AnyOf([]byte(digits)...)
	sets := []needle.Set{needle.AnyOf([]byte(digits + ".")...).Not()}
	for _, c := range plain {
		sets = append(sets, needle.AnyOf(c))
	}
	if !bytes.ContainsRune(plain, '.') {
		sets = append(sets, digit.Not())
	}
	return []clue{{needle: needle.New(sets...)}, {needle: needle.New(digit, needle.AnyOf('e', 'E'), needle.AnyOf([]byte(digits+"+-")...))}}
}

func namesClue(patterns []string) clue {
	wanted := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return strings.HasPrefix(p, "!") })
	return oneOf(wanted, func(p string) clue { return textClue(strings.NewReplacer("*", " ", "?", " ", ".", " ").Replace(p)) })
}

func grepClue(re *regexp.Regexp) (c clue) {
	// A backslash in the search refers to an escape, and escapes differ between the displayed text and the JSON.
	if re == nil || strings.Contains(re.String(), `\\`) {
		return c
	}
	if tree, err := syntax.Parse(re.String(), syntax.Perl); err == nil {
		for _, list := range words(tree.Simplify()) {
			c.all = append(c.all, oneOf(list, wordClue))
		}
	}
	return c
}

// words returns lists of required words: if a record's text matches the expression, its JSON contains one word from each
// list.
func words(re *syntax.Regexp) (lists [][]string) {
	switch re.Op {
	case syntax.OpLiteral:
		anyCase := re.Flags&syntax.FoldCase != 0
		for _, w := range strings.FieldsFunc(string(re.Rune), func(r rune) bool {
			if r >= utf8.RuneSelf {
				return anyCase || r == utf8.RuneError
			}
			lower, digit := 'a' <= r && r <= 'z', '0' <= r && r <= '9'
			// Split at Z too: it ends the timestamp, which has fewer digits in the displayed text than in the JSON.
			upperExceptZ := 'A' <= r && r < 'Z'
			return !lower && !upperExceptZ && !digit
		}) {
			lists = append(lists, []string{w})
		}
	case syntax.OpCapture, syntax.OpPlus, syntax.OpConcat:
		for _, sub := range re.Sub {
			lists = append(lists, words(sub)...)
		}
	case syntax.OpAlternate:
		var oneOf []string
		for _, sub := range re.Sub {
			all := words(sub)
			if len(all) == 0 {
				return nil
			}
			oneOf = append(oneOf, slices.MaxFunc(all, func(a, b []string) int { return len(a[0]) - len(b[0]) })...)
		}
		lists = append(lists, oneOf)
	}
	return lists
}

// textClue returns the clue for a string's text, or for the JSON of any other value.
func textClue(text string) (c clue) {
	for piece := range strings.FieldsFuncSeq(text, mayDiffer) {
		c.all = append(c.all, wordClue(piece))
	}
	return c
}

// mayDiffer reports whether a character may be stored differently: JSON has a short escape for it, or permits spaces around
// it.
func mayDiffer(r rune) bool { return r <= ' ' || r == '\ufffd' || strings.ContainsRune(`"\/{}[]:,`, r) }

// wordClue returns the clue for w, ignoring the case of ASCII letters.
func wordClue(w string) clue {
	const enough = 32
	var sets []needle.Set
	for _, c := range []byte(w[:min(len(w), enough)]) {
		sets = append(sets, needle.AnyOf(c|0x20, c&^0x20))
	}
	return clue{needle: needle.New(sets...)}
}
