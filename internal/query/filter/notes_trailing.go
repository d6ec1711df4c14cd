package filter

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// trailingWords are the search words after a comparison, which may have been meant as part of it. Most are not, as in
// "status=500 timeout". So a note needs a record whose field has the value in question, unless the word's form is proof enough.
type trailingWords struct {
	alternatives []string // Oslo, for "city=Bonn or Oslo"
	phrases      []string // "Rio de" and "Rio de Janeiro", for "city=Rio de Janeiro"
}

// maxTrailingWords is the number of bits in observations.seenAlternatives.
const maxTrailingWords = 32

// attachTrailingWords gives each comparison that ends an operand of n the words that follow it.
func (n *node) attachTrailingWords() {
	for i, last := range n.subs {
		for len(last.subs) > 0 {
			last = last.subs[len(last.subs)-1]
		}
		c := last.field
		if c == nil || c.wholeList || c.regexp != nil {
			continue
		}
		rest := n.subs[i+1 : min(i+1+maxTrailingWords, len(n.subs))]
		if n.op == exprOr {
			c.alternatives = leadingAlternatives(rest)
		} else if len(c.values) > 0 && c.values[len(c.values)-1].unquoted {
			c.phrases = leadingPhrases(c.values[len(c.values)-1].raw, rest)
		}
	}
}

// leadingAlternatives returns the words with which the operands of an "or" begin.
func leadingAlternatives(operands []*node) (words []string) {
	for _, n := range operands {
		if n.op == exprAnd {
			return append(words, leadingAlternatives(n.subs[:1])...)
		} else if n.wordCheck == nil {
			break
		}
		words = append(words, n.wordCheck.word)
	}
	return words
}

// leadingPhrases extends a value by each of the words with which the operands of an "and" begin.
func leadingPhrases(value string, operands []*node) (phrases []string) {
	for _, n := range operands {
		if n.op == exprNot { // as in "msg=file not found"
			value += " not"
			n = n.subs[0]
		}
		if n.wordCheck == nil {
			break
		}
		value += " " + n.wordCheck.word
		phrases = append(phrases, strings.TrimSuffix(value, "*"))
	}
	return phrases
}

// observeTrailingWords inspects the text of a field that equals none of the comparison's values.
func (s *comparisonState) observeTrailingWords(text []byte) {
	for i, word := range s.alternatives {
		if string(text) == word || s.key == "level" && bytes.EqualFold(text, jsonline.UnsafeBytes(word)) {
			s.seenAlternatives |= 1 << i
		}
	}
	for _, phrase := range s.phrases {
		if len(text) < len(phrase) || !bytes.EqualFold(text[:len(phrase)], jsonline.UnsafeBytes(phrase)) {
			return
		}
		if len(text) == len(phrase) {
			s.sawPhrase = true
		} else {
			s.sawPhrasePrefix = true
		}
	}
}

// trailingWordNotes returns a note if words after the comparison seem to belong to it.
func (s *comparisonState) trailingWordNotes(seen observations) []string {
	if word := s.strayAlternative(seen); word != "" {
		return []string{misread(fmt.Sprintf(`%q after "or" was searched for as text in the whole record, not compared with %q; `+
			"= and != take a list, as in status=404,429", word, s.key))}
	}
	if s.splitsPhrase(seen) {
		advice := "quote the whole value, as in city='Le Havre'"
		isWholeValue := seen.sawPhrase || s.isOrdering()
		if !isWholeValue { // the phrase only begins a value, so quotes alone would not match it
			advice = "~ matches a part of a value, as in error~'read timeout'"
		}
		return []string{misreadIf(isWholeValue, fmt.Sprintf("%q was compared with %q alone, because a space ends a value without quotes; %s",
			s.key, s.values[len(s.values)-1].raw, advice+shellQuotesAdvice))}
	}
	return nil
}

func (c *comparison) isOrdering() bool { return len(c.values) > 0 && c.values[0].isOrdering() }

var numberListPattern = lazyregexp.New(`^\d+(\.\d+)?(,\d+(\.\d+)?)*$`)

// strayAlternative returns the first alternative that the field has held, or that is a number after "=" and a number.
// It returns "" if there is none.
func (s *comparisonState) strayAlternative(seen observations) string {
	listsNumbers := !s.isOrdering() && slices.ContainsFunc(s.values, func(v Condition) bool { return v.number != nil })
	for i, word := range s.alternatives {
		if listsNumbers && numberListPattern.MatchString(word) || seen.seenAlternatives>>i&1 != 0 {
			return word
		}
	}
	return ""
}

var trailingClockPattern = lazyregexp.New(`^\S+ \d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?$`)

// splitsPhrase reports whether the comparison's last value seems to be only the first word of a phrase.
func (s *comparisonState) splitsPhrase(seen observations) bool {
	if s.phrases == nil {
		return false
	}
	if seen.sawPhrase {
		return true
	}
	if last := s.values[len(s.values)-1]; last.isOrdering() {
		return last.span != nil && last.span.isDay && trailingClockPattern.MatchString(s.phrases[0])
	}
	return seen.sawPhrasePrefix && !seen.sawEqual && len(s.values)+len(s.globs) == 1
}
