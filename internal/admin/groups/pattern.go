package groups

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/text"
)

// newMessage returns the Message of one record. Its pattern keeps more than fold does: quoted words and error codes remain.
//
//	job 17 failed: "disk full" (exit status 137)  ->  job # failed: "disk full" (exit status 137)
func newMessage(rawText string) Message {
	raw := strings.Fields(rawText)
	if len(raw) == 0 {
		return Message{Count: 1}
	}
	folded, previous := make([]string, len(raw)), ""
	for i, word := range raw {
		folded[i], previous = foldValue(word, previous, len(raw) == 1)
	}
	folded = trimTimeAndLevel(folded)
	raw = raw[len(raw)-len(folded):]
	// A list of numbers is one value, whatever its length.
	folded = slices.CompactFunc(folded, func(a, b string) bool { return a == b && (a == placeholder || a == placeholder+",") })
	return Message{Text: elideMiddle(raw), Pattern: elideMiddle(folded), Count: 1, rawText: rawText}
}

// foldValue folds one word. previous is the preceding word without its punctuation, and onlyWord means that the text has no
// other word. The result core is the previous of the next call.
func foldValue(word, previous string, onlyWord bool) (folded, core string) {
	if isPlainWord(word) {
		return word, word
	}
	rest := strings.TrimLeft(word, "([{<,;\"'`")
	core = strings.TrimRight(rest, ")]}>,;:.!?\"'`")
	before, after := word[:len(word)-len(rest)], rest[len(core):]
	if key, value, ok := strings.Cut(core, "="); ok && isKeyValue(key, value) {
		value, _ = foldValue(value, key, false)
		return before + foldWord(key) + "=" + value + after, ""
	}
	folded = foldWord(core)
	if folded == core || isCode(core, previous, onlyWord) {
		return word, core
	}
	return before + folded + after, core
}

// isKeyValue reports whether the text around a '=' is a single key and value, rather than part of a path or URL.
func isKeyValue(key, value string) bool {
	if key == "" || value == "" {
		return false
	}
	return !strings.ContainsAny(key, "/?") && !strings.Contains(value, "=")
}

var (
	// A small number after one of these words is an error code, as in "exit status 137".
	numericCodeLabel = mustCompile(`^(?i:(?:exit|error|status|return)?_?(?:code|status)|errno|signal|exit|rc|sqlstate)$`)
	smallNumber      = mustCompile(`^(?:-?\d{1,4}|0x[[:xdigit:]]{1,8})$`)
	// ORA-00942 and E1101 look like order numbers, so they count as codes only after one of these words.
	errorCodeLabel = mustCompile(`(?i:error|exception|^failed|^fatal|^warn(?:ing)?)$`)
	letterCode     = mustCompile(`^[A-Z]{1,8}[-_]?\d{1,6}$`)
)

// isCode reports whether a word is an error code rather than an ID or a count.
func isCode(word, previous string, onlyWord bool) bool {
	if numericCodeLabel.matches(previous) {
		sqlState := len(word) == 5 && strings.EqualFold(previous, "sqlstate")
		return sqlState || smallNumber.matches(word) || letterCode.matches(word)
	}
	if word[0] < 'A' || word[0] > 'Z' {
		return false
	}
	return letterCode.matches(word) && (onlyWord || errorCodeLabel.matches(previous))
}

// elideMiddle joins words. It omits the middle of a long text, because the reason is often at the end.
func elideMiddle(words []string) string {
	const front, back, longest = 2 * maxTextLen / 3, maxTextLen / 3, maxTextLen / 3
	if all := strings.Join(words, " "); len(all) <= maxTextLen {
		return all
	}
	for i, word := range words {
		words[i] = text.Clip(word, longest-1)
	}
	from, to := 0, len(words)
	for size := 0; from < to && size+len(words[from]) < front; from++ {
		size += len(words[from]) + 1
	}
	for size := 0; from < to && size+len(words[to-1]) < back; to-- {
		size += len(words[to-1]) + 1
	}
	if from < to {
		words = slices.Concat(words[:from], []string{"..."}, words[to:])
	}
	return strings.Join(words, " ")
}

// splitPattern splits at the spaces that are not between quotes.
func splitPattern(pattern string) []string {
	words, begin := make([]string, 0, strings.Count(pattern, " ")+1), 0
	for i := 0; i < len(pattern); i++ {
		if c := pattern[i]; c == ' ' {
			words, begin = append(words, pattern[begin:i]), i+1
		} else if opensQuote(pattern, i) {
			i += strings.IndexByte(pattern[i+1:], c) + 1
		}
	}
	return append(words, pattern[begin:])
}
