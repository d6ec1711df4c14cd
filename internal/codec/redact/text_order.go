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
// before the unquoted pairs, the only fields whose end is uncertain.
func (f Func) applyToText(line string, fieldRule Func) string {
	edited := fieldRule.applyToFieldsIn(line, fieldRule.applyToPair)
	if edited == line || !f.matchesBeyondPair(line, fieldRule) {
		return edited
	}
	line = fieldRule.applyToFieldsIn(line, fieldRule.applyToQuotedPair)
	rewritten := f.applyToMessage(line)
	edited = keyValuePattern.ReplaceAllStringFunc(rewritten, fieldRule.applyToUnquotedPair)
	return fieldRule.applyToBrokenPairs(edited, line, rewritten)
}

var wordPattern = lazyregexp.New(`\S+`)

// applyToBrokenPairs applies f to the unquoted pairs of line that a rule has broken in making rewritten, from which edited
// derives. A pair no longer parses if the rule has removed a line break or a closing quote before it, so it is found by its
// text. If that is gone, the rule may have changed only the key, so the value is replaced in every word that has changed.
func (f Func) applyToBrokenPairs(edited, line, rewritten string) string {
	pairs := keyValuePattern.FindAllString(line, -1)
	slices.SortFunc(pairs, func(a, b string) int { return len(valueOf(b)) - len(valueOf(a)) }) // one may begin with another
	var byText, byValue []string                                                               // for strings.NewReplacer
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		replaced := f.applyToUnquotedPair(pair)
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

var maskedPairPattern = lazyregexp.New(`[\pL\pN_.-]+=\*+`)

// matchesBeyondPair reports whether f hides a word of line only as long as the unquoted pairs are intact.
func (f Func) matchesBeyondPair(line string, fieldRule Func) bool {
	intact := f.applyToMessage(line)
	if intact == line {
		return false
	}
	var removals []string // for strings.NewReplacer
	masked := f.applyToMessage(keyValuePattern.ReplaceAllStringFunc(line, func(pair string) string {
		key, value, _ := strings.Cut(pair, "=")
		onlyPadding := strings.Trim(value, "=") == "" // the key may be a token in base64
		if onlyPadding || fieldRule.applyToUnquotedPair(pair) == pair {
			return pair
		}
		removals = append(removals, pair, " ")
		return key + "=" + strings.Repeat("*", len(value)) // so that a length limit cuts at the same place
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
