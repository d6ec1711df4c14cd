package publisher

import (
	"iter"
	"strconv"
	"strings"
	"unicode"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// These functions compare a text with a formatter's output. They compare words, so that quotes, escapes, case and line breaks
// make no difference.

var (
	colorPattern = lazyregexp.New(`\x1b\[[0-9;]*m`)
	// escapePattern takes all backslashes, so that it treats a text and its quoted form alike.
	escapePattern = lazyregexp.New(`\\+(?:(?i:[abfnrtv])|x[0-9a-f]{2}|u[0-9a-fA-F]{4}|U[0-9a-f]{8})`)
)

func withoutColors(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return colorPattern.ReplaceAllString(text, "")
}

// normalize returns text in lower case, without escapes and colours.
func normalize(text string) string {
	if strings.Contains(text, `\`) {
		text = escapePattern.ReplaceAllStringFunc(text, func(escape string) string {
			r, _, _, _ := strconv.UnquoteChar(`\`+strings.TrimLeft(escape, `\`), 0)
			return string(r)
		})
	}
	return strings.ToLower(withoutColors(text))
}

func wordsOf(text string) iter.Seq[string] {
	return strings.FieldsFuncSeq(normalize(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// wordCounts holds how many more times some texts have each word than the output has.
type wordCounts map[string]int

func (missing wordCounts) add(text string, n int) {
	for word := range wordsOf(text) {
		missing[word] += n
	}
}

// hasAny reports whether a word of text is missing. A text without words is missing unless output has it literally.
func (missing wordCounts) hasAny(text, output string) bool {
	hasWords := false
	for word := range wordsOf(text) {
		if missing[word] > 0 {
			return true
		}
		hasWords = true
	}
	return !hasWords && !strings.Contains(output, strings.TrimSpace(text))
}

// showsWords reports whether output has every word of text.
func showsWords(output, text string) bool {
	missing := wordCounts{}
	missing.add(text, 1)
	missing.add(output, -1)
	return !missing.hasAny(text, output)
}

// showsStart reports whether output has the words in the first n bytes of text, the last of which may be incomplete.
func showsStart(output, text string, n int) bool {
	output = normalize(output)
	for word := range wordsOf(text[:min(n, len(text))]) {
		if !strings.Contains(output, word) {
			return false
		}
	}
	return true
}

// neutralTwin returns a text that repeats word, with about the same length and line breaks as text.
func neutralTwin(text, word string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSpace(strings.Repeat(word+" ", max(1, (len(line)+1)/(len(word)+1))))
	}
	return strings.Join(lines, "\n")
}

// cutAround splits output before the first occurrence of word and after the last, in any case.
func cutAround(output, word string) (before, middle, after string) {
	lower := lowerASCII(output)
	start, end := strings.Index(lower, word), strings.LastIndex(lower, word)+len(word)
	if start < 0 {
		return output, "", ""
	}
	return output[:start], output[start:end], output[end:]
}

// bareCut reports whether output has the first n bytes of twin, which repeats word, and puts nothing in place of the rest.
func bareCut(output, twin, word string) (n int, isCut bool) {
	_, middle, after := cutAround(output, word)
	rest := lowerASCII(middle + after)
	for n < len(twin) && n < len(rest) && twin[n] == rest[n] {
		n++
	}
	if n < len(middle) {
		return 0, false
	}
	if strings.HasSuffix(rest[:n], " ") { // the space may be the layout's
		return n - 1, !strings.HasPrefix(rest[n:], "...")
	}
	return n, n == len(rest) || strings.ContainsRune(" \t\n\"'),:]|}", rune(rest[n]))
}

func addsStars(output, other string) bool {
	return strings.Count(output, "*") > strings.Count(other, "*")
}

// A shape counts the bytes of a text, and each number as one '0'. So a clock or the order of a map does not change it.
type shape [256]int32

func shapeOf(text string) (s shape) {
	inNumber := false
	for _, c := range []byte(text) {
		isDigit := '0' <= c && c <= '9'
		if !isDigit {
			s[c]++
		} else if !inNumber {
			s['0']++
		}
		inNumber = isDigit
	}
	return s
}

func (s shape) numbers() int32 { return s['0'] }

// between returns output without the start that it shares with before, and the end that it shares with after.
func between(output, before, after string) string {
	for output != "" && before != "" && output[0] == before[0] {
		output, before = output[1:], before[1:]
	}
	for output != "" && after != "" && output[len(output)-1] == after[len(after)-1] {
		output, after = output[:len(output)-1], after[:len(after)-1]
	}
	return strings.TrimSpace(output)
}

// unquote undoes the quoting that a formatter has applied to its form of original.
func unquote(shown, original string) string {
	if strings.Contains(original, `\`) && !strings.Contains(shown, `\\`) { // the backslashes are those of original
		return shown
	}
	quoted := shown
	if !strings.HasPrefix(shown, `"`) {
		quoted = `"` + shown + `"`
	}
	if text, err := strconv.Unquote(quoted); err == nil {
		return text
	}
	return shown
}

// lowerASCII keeps the offset of each byte, unlike strings.ToLower.
func lowerASCII(text string) string {
	lower := []byte(text)
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return string(lower)
}
