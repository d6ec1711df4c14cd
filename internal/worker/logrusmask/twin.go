package logrusmask

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// These functions compare a formatter's output for a text with its output for a twin, a neutral text of the same shape. They
// compare words, so that quotes, escapes, case and line breaks make no difference. python/logbraid/_twin.py does the same.

const (
	hiddenText = "***"
	twinWord   = "zqxj"
	maxPieces  = 64 // of a text that is cut; each costs a call
)

var (
	// wordPattern matches a word with its escapes, so that normalize can split it as it splits the output.
	wordPattern    = lazyregexp.New(`(?:\x1b\[[0-9;]*m|\\*(?:[^\PL\x{3040}-\x{9fff}]|\p{Nd}))+|\pL`)
	twinRunPattern = lazyregexp.New(`(?:` + twinWord + `\s?)+`)
	// barePartPattern matches a part of the twin in abbreviates, and what follows if that can be the end of a value.
	barePartPattern = lazyregexp.New(`([q/\\.]*qq[q/\\.]*)(\s\.\.\.|[^\s"'),:\]|}])?`)
	linePattern     = lazyregexp.New(`.+`)
	nonSeparator    = lazyregexp.New(`[^/\\.]`)
)

// A place formats the entry with a text in one place, such as the message. It returns "" if the formatter fails.
type place func(text string) string

// mask returns text with hiddenText for the words that out, the output for text, hides. If the formatter omits or cuts the
// twin too, isWhole is false.
func (show place) mask(text, out string) (masked string, isWhole bool) {
	twin := twinOf(text)
	other := show(twin)
	isWhole = countTwin(other) >= countTwin(twin)
	if countTwin(other) == 0 || showsLetters(out, text, other) {
		return text, isWhole
	}
	lacking := wordCounts{}.add(out, -1).add(other, 1) // the words of other belong to the layout
	maps.DeleteFunc(lacking, func(_ string, n int) bool { return n > 0 })
	if !lacking.add(text, 1).hasAny(text, out) || !isWhole && show.onlyCuts(text, out, other) {
		return text, isWhole
	}
	return withoutWords(text, lacking, out, other), isWhole
}

// onlyCuts reports whether out shows one end of text, and the rest would be shown too if it came in pieces that fit.
func (show place) onlyCuts(text, out, other string) bool {
	room := len(longest(twinRunPattern, normalize(other))[0]) - len(twinWord) - 2 // a twin may be a word longer
	size := min(max(room, len(twinWord)), len(text))
	if !showsText(out, text[:size]) && !showsText(out, text[len(text)-size:]) {
		return false
	}
	for at := 0; at < min(len(text), maxPieces*size/2); at += max(1, size/2) {
		piece := strings.ToValidUTF8(strings.ReplaceAll(text[at:min(at+size, len(text))], "\n", " "), "")
		if !showsText(show(piece), piece) {
			return false
		}
	}
	return true
}

// abbreviates reports whether the formatter keeps the start or the base name of text and of its twin, and adds nothing for
// the rest.
func (show place) abbreviates(text, out string) bool {
	twin := nonSeparator.ReplaceAllStringFunc(text, func(r string) string { return strings.Repeat("q", len(r)) })
	other := show(twin)
	match := longest(barePartPattern, other)
	part, addition := match[1], match[2]
	isBarePart := part != "" && part != twin && addition == ""
	if !isBarePart || strings.Contains(other, "*") {
		return false
	}
	isBaseName := strings.HasSuffix(strings.ReplaceAll(twin, `\`, "/"), "/"+part) && showsText(out, text[len(text)-len(part):])
	return isBaseName || strings.HasPrefix(twin, part) && showsText(out, text[:len(part)])
}

// longest returns the longest match of pattern, with its groups.
func longest(pattern lazyregexp.Regexp, text string) []string {
	matches := append(pattern.Compiled().FindAllStringSubmatch(text, -1), []string{"", "", ""})
	return slices.MaxFunc(matches, func(a, b []string) int { return len(a[0]) - len(b[0]) })
}

// withoutWords replaces each run of lacking words with hiddenText. One stays where out has it between its two neighbours.
func withoutWords(text string, lacking wordCounts, out, other string) string {
	isLackingSymbol := func(r rune) bool { return isSeparator(r) && !unicode.IsSpace(r) && !strings.ContainsRune(out, r) }
	unquoted := func(text string) string { return strings.ReplaceAll(normalize(text), `\`, "") }
	shown, plainOut, plainOther := wordCounts{}.add(out, 1), unquoted(out), unquoted(other)
	isShown := func(word, context string) bool {
		if !shown.hasAny(word, word) { // saves a search of out for each secret
			return false
		}
		context = unquoted(context)
		return strings.Count(plainOut, context) > strings.Count(plainOther, context)
	}
	words := wordPattern.FindAllStringIndex(text, -1)
	var kept []string
	start := 0
	for i, word := range words {
		before, after := words[max(i-1, 0)], words[min(i+1, len(words)-1)]
		context := text[before[0]:after[1]]
		if !lacking.hasAny(text[word[0]:word[1]], text) || isShown(text[word[0]:word[1]], context) {
			continue
		}
		if kept == nil || before[1] > start {
			kept = append(kept, strings.TrimFunc(text[start:word[0]], isLackingSymbol))
		}
		start = word[1]
	}
	if words == nil {
		return hiddenText
	}
	return strings.Join(append(kept, strings.TrimFunc(text[start:], isLackingSymbol)), hiddenText)
}

// twinOf returns a neutral text with about the same length and line breaks as text.
func twinOf(text string) string {
	return linePattern.ReplaceAllStringFunc(text, func(line string) string {
		return strings.Repeat(twinWord+" ", len(line)/(len(twinWord)+1)) + twinWord
	})
}

func countTwin(out string) int { return strings.Count(strings.ToLower(out), twinWord) }
