package logrusmask

import (
	"cmp"
	"iter"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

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
			char, _ := strconv.Unquote(`"\` + strings.TrimLeft(escape, `\`) + `"`) // \xc3 is a byte, not a letter
			return cmp.Or(char, " ")
		})
	}
	return strings.ToLower(withoutColors(text))
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// isUnspaced reports whether r is Chinese or Japanese. Their texts have no spaces, so each character counts as a word.
func isUnspaced(r rune) bool { return 0x3040 <= r && r <= 0x9fff }

func wordsOf(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := range strings.FieldsFuncSeq(normalize(text), isSeparator) {
			for rest != "" {
				end := strings.IndexFunc(rest, isUnspaced)
				if end < 0 {
					end = len(rest)
				} else if end == 0 {
					_, end = utf8.DecodeRuneInString(rest)
				}
				if !yield(rest[:end]) {
					return
				}
				rest = rest[end:]
			}
		}
	}
}

// wordCounts holds how many more times some texts have each word than an output has.
type wordCounts map[string]int

func (counts wordCounts) add(text string, n int) wordCounts {
	for word := range wordsOf(text) {
		counts[word] += n
	}
	return counts
}

// hasAny reports whether out lacks a word of text. It lacks a text without words unless it has that literally.
func (counts wordCounts) hasAny(text, out string) bool {
	hasWords := false
	for word := range wordsOf(text) {
		if counts[word] > 0 {
			return true
		}
		hasWords = true
	}
	return !hasWords && !strings.Contains(normalize(out), strings.TrimSpace(normalize(text)))
}

// showsText reports whether out has all of text.
func showsText(out, text string) bool {
	return showsLetters(out, text, "") || !wordCounts{}.add(text, 1).add(out, -1).hasAny(text, out)
}

// showsLetters reports whether out has text more often than other does, apart from spaces and punctuation other than stars.
func showsLetters(out, text, other string) bool {
	letters := func(text string) string {
		return strings.Join(strings.FieldsFunc(normalize(text), func(r rune) bool { return r != '*' && isSeparator(r) }), "")
	}
	whole := letters(text)
	return whole != "" && strings.Count(letters(out), whole) > strings.Count(letters(other), whole)
}
