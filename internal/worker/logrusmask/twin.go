package logrusmask

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// These functions compare a formatter's output for a text with its output for a twin, a neutral text of the same shape. They
// compare words, so that quotes, escapes, case and line breaks make no difference. python/logbraid/_probing/_twin.py does the same.

const (
	hiddenText = "***"
	twinWord   = "zqxj"
	maxPieces  = 64 // of a text that is cut; each costs a call
)

var (
	twinRunPattern = lazyregexp.New(`(?:` + twinWord + `\s?)+`)
	// barePartPattern matches a part of the twin in abbreviates, and what follows if that can be the end of a value.
	barePartPattern = lazyregexp.New(`([q/\\.]*qq[q/\\.]*)(\s\.\.\.|[^\s"'),:\]|}])?`)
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
	shown := countWords(out, -1)
	lacking := maps.Clone(shown).add(strings.ReplaceAll(other, twinWord+" ", ""), 1) // those words belong to the layout
	maps.DeleteFunc(lacking, func(_ string, n int) bool { return n > 0 })
	if !lacking.add(text, 1).hasAny(text, out) || !isWhole && show.onlyCuts(text, out, other) {
		return text, isWhole
	}
	return comparison{out, other, shown, lacking}.withoutLacking(text), isWhole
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
	twin := pathTwinOf(text)
	other := show(twin)
	first, last := strings.Index(other, "qq"), strings.LastIndex(other, "qq")
	if first < 0 || strings.Contains(other, "*") {
		return false
	}
	match := longest(barePartPattern, other[max(0, first-len(twin)):min(len(other), last+len(twin)+len(" ..."))])
	part, addition := match[1], match[2]
	if part == twin || addition != "" {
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

// A comparison has the outputs for a text and for its twin.
type comparison struct {
	out, other string
	shown      wordCounts // has the words of out
	lacking    wordCounts
}

// withoutLacking replaces each run of lacking words with hiddenText. One stays where out has it between its two neighbours.
func (c comparison) withoutLacking(text string) string {
	unquoted := func(text string) string { return strings.ReplaceAll(normalize(text), `\`, "") }
	plainOut, plainOther := unquoted(c.out), unquoted(c.other)
	isShown := func(word, context string) bool {
		if n, isPlainWord := c.lacking[word]; isPlainWord && n <= 0 || !c.lacking.hasAny(word, text) {
			return true
		}
		if !slices.ContainsFunc(slices.Collect(wordsOf(word)), func(part string) bool { return c.shown[part] != 0 }) {
			return false // saves a search of out for each secret
		}
		context = unquoted(context)
		return strings.Count(plainOut, context) > strings.Count(plainOther, context)
	}
	words := wordSpans(text)
	if words == nil {
		return hiddenText
	}
	var kept []string
	start := 0
	for i, word := range words {
		before, after := words[max(i-1, 0)], words[min(i+1, len(words)-1)]
		if isShown(text[word[0]:word[1]], text[before[0]:after[1]]) {
			continue
		}
		if kept == nil || before[1] > start {
			kept = append(kept, text[start:word[0]])
		}
		start = word[1]
	}
	kept = append(kept, text[start:])
	isLackingSymbol := func(r rune) bool { return isSeparator(r) && !unicode.IsSpace(r) && !strings.ContainsRune(c.out, r) }
	for i := 1; i < len(kept); i++ {
		kept[i-1], kept[i] = strings.TrimRightFunc(kept[i-1], isLackingSymbol), strings.TrimLeftFunc(kept[i], isLackingSymbol)
	}
	return strings.Join(kept, hiddenText)
}

// twinOf returns a neutral text with about the same length and line breaks as text.
func twinOf(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if line != "" {
			lines[i] = strings.Repeat(twinWord+" ", len(line)/(len(twinWord)+1)) + twinWord
		}
	}
	return strings.Join(lines, "\n")
}

// pathTwinOf returns a text of the same length with a q for each byte that does not separate the parts of a path or a name.
func pathTwinOf(text string) string {
	twin := []byte(text)
	for i, c := range twin {
		if c != '/' && c != '\\' && c != '.' {
			twin[i] = 'q'
		}
	}
	return string(twin)
}

// countTwin counts twinWord in any case. It makes no copy of out, which may be long.
func countTwin(out string) (n int) {
	for i := range len(out) - len(twinWord) + 1 {
		if out[i]|0x20 == twinWord[0] && strings.EqualFold(out[i:i+len(twinWord)], twinWord) {
			n++
		}
	}
	return n
}
