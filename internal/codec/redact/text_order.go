package redact

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// applyToText applies fieldRule to the fields in a line of text, which f has yet to see as a message.
//
// Neither order of the two is always safe. Masking the pair auth=Bearer keeps f from finding "Bearer TOKEN", and a rule
// that rewrites the message can break up a pair. So the fields go first, unless that spoils a match of f. Then f goes
// before the unquoted pairs that it needs. They are the only fields whose end is uncertain.
func (f Func) applyToText(line string, fieldRule Func) string {
	edited := fieldRule.applyToFieldsIn(line, fieldRule.applyToPair)
	if edited == line || !f.matchesBeyondPair(line, fieldRule.applyToUnquotedPair, maskValue) {
		return edited
	}
	line = fieldRule.applyToFieldsIn(line, fieldRule.applyToQuotedPair)
	line, replaceRest := f.replaceUnneeded(line, fieldRule.applyToUnquotedPair)
	rewritten := f.applyToMessage(line)
	edited = keyValuePattern.ReplaceAllStringFunc(rewritten, replaceRest)
	return replaceBrokenPairs(edited, line, rewritten, replaceRest)
}

// A pairRule returns what replaces the text key=value.
type pairRule func(pair string) string

// only limits the rule to some pairs.
func (replace pairRule) only(pairs []string) pairRule {
	chosen := map[string]bool{}
	for _, pair := range pairs {
		chosen[pair] = true
	}
	return func(pair string) string {
		if !chosen[pair] {
			return pair
		}
		return replace(pair)
	}
}

// maxProbes bounds the time for a line with many pairs that a match needs. A pair that no probe has cleared counts as needed.
const maxProbes = 32

// replaceUnneeded applies replace to the pairs that no match of f needs, which it finds by bisection. It also returns the
// rule for the other pairs.
func (f Func) replaceUnneeded(line string, replace pairRule) (string, pairRule) {
	pairs := slices.DeleteFunc(keyValuePattern.FindAllString(line, -1), func(pair string) bool { return replace(pair) == pair })
	mask := func(pair string) string {
		if key, value, _ := strings.Cut(pair, "="); replace(pair) == "" { // the key goes too, and a match may begin there
			pair = strings.Repeat("_", len(key)) + "=" + value
		}
		return maskValue(pair)
	}
	var unneeded []string
	groups := [][]string{pairs}
	for i := 0; i < min(len(groups), maxProbes); i++ {
		group := groups[i]
		if more := slices.Concat(unneeded, group); !f.matchesBeyondPair(line, replace.only(more), mask) {
			unneeded = more
		} else if half := len(group) / 2; half > 0 {
			groups = append(groups, group[:half], group[half:])
		}
	}
	replaced := map[string]bool{}
	for _, pair := range unneeded {
		replaced[replace(pair)] = true
	}
	return keyValuePattern.ReplaceAllStringFunc(line, replace.only(unneeded)), func(pair string) string {
		if replaced[pair] {
			return pair
		}
		return replace(pair)
	}
}

var wordPattern = lazyregexp.New(`\S+`)

// replaceBrokenPairs applies replace to the unquoted pairs of line that a rule has broken in making rewritten, from which edited
// derives. A pair no longer parses if the rule has removed a line break or a closing quote before it, so it is found by its
// text. If that is gone, the rule may have changed only the key, so the value is replaced in every word that has changed.
func replaceBrokenPairs(edited, line, rewritten string, replace pairRule) string {
	pairs := keyValuePattern.FindAllString(line, -1)
	slices.SortFunc(pairs, func(a, b string) int { return len(valueOf(b)) - len(valueOf(a)) }) // one may begin with another
	var byText, byValue []string                                                               // for strings.NewReplacer
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		replaced := replace(pair)
		if value == "" || strings.HasPrefix(replaced, pair) {
			continue
		}
		byText = append(byText, pair, replaced)
		if strings.Count(rewritten, pair) < strings.Count(line, pair) {
			byValue = append(byValue, "="+value, strings.TrimPrefix(replaced, key))
		}
	}
	unchanged := map[string]bool{}
	for _, word := range wordPattern.FindAllString(line, -1) {
		unchanged[word] = true
	}
	inUnchanged := strings.NewReplacer(byText...)
	inChanged := strings.NewReplacer(append(byText, byValue...)...)
	return wordPattern.ReplaceAllStringFunc(edited, func(word string) string {
		if unchanged[word] {
			return inUnchanged.Replace(word)
		}
		return inChanged.Replace(word)
	})
}

func valueOf(pair string) string {
	_, value, _ := strings.Cut(pair, "=")
	return value
}

// applyToQuotedPair keeps the quotes, so that applyToUnquotedPair does not replace the value again.
func (f Func) applyToQuotedPair(pair string) string {
	if !isQuoted(pair) {
		return pair
	}
	pair = f.applyToPair(pair)
	if key, value, kept := strings.Cut(pair, "="); kept && !isQuoted(pair) {
		return key + "=" + strconv.Quote(value)
	}
	return pair
}

func (f Func) applyToUnquotedPair(pair string) string {
	if isQuoted(pair) {
		return pair
	}
	return f.applyToPair(pair)
}

func isQuoted(pair string) bool {
	rest, opened := strings.CutPrefix(valueOf(pair), `"`)
	return opened && strings.HasSuffix(rest, `"`)
}

// maskValue keeps the pair's length, so that a length limit cuts at the same place.
func maskValue(pair string) string {
	key, value, _ := strings.Cut(pair, "=")
	return key + "=" + strings.Repeat("*", len(value))
}

var maskedPairPattern = lazyregexp.New(`[\pL\pN_.-]+=\*+`)

// matchesBeyondPair reports whether f hides a word of line only as long as the pairs that replace changes are intact. It
// tests that with mask applied to them.
func (f Func) matchesBeyondPair(line string, replace, mask pairRule) bool {
	intact := f.applyToMessage(line)
	if intact == line {
		return false
	}
	var removals []string // for strings.NewReplacer
	masked := f.applyToMessage(keyValuePattern.ReplaceAllStringFunc(line, func(pair string) string {
		onlyPadding := strings.Trim(valueOf(pair), "=") == "" // the key may be a token in base64
		if onlyPadding || replace(pair) == pair {
			return pair
		}
		removals = append(removals, pair, " ")
		return mask(pair)
	}))
	// Only the words outside those pairs are compared: another pair may repeat the secret.
	withoutPairs := strings.NewReplacer(removals...).Replace
	masked = maskedPairPattern.ReplaceAllStringFunc(masked, func(string) string { return " " })
	rest := withoutPairs(intact)
	for word := range strings.FieldsFuncSeq(withoutPairs(masked), isSeparator) {
		_, after, found := strings.Cut(rest, word)
		if found {
			rest = after
		} else if strings.Contains(line, word) { // other words are f's own, such as a hash
			return true
		}
	}
	return false
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) }
