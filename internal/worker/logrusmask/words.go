package logrusmask

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"
)

// normalize returns text in lower case, without escapes and colours.
func normalize(text string) string {
	if strings.Contains(text, `\`) || strings.Contains(text, "\x1b") {
		text = asString(appendPlain(make([]byte, 0, len(text)), text))
	}
	return strings.ToLower(text)
}

func isSeparator(r rune) bool {
	if r < utf8.RuneSelf {
		return uint32(r|0x20-'a') > 'z'-'a' && uint32(r-'0') > 9
	}
	return !unicode.IsLetter(r) && !unicode.IsDigit(r)
}

// isUnspaced reports whether r is Chinese or Japanese. Their texts have no spaces, so each character counts as a word.
func isUnspaced(r rune) bool { return 0x3040 <= r && r <= 0x9fff }

func wordsOf(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		text := normalize(text)
		start, isSingle := -1, false
		for i, r := range text {
			inWord := !isSeparator(r)
			if endsWord := !inWord || isSingle || isUnspaced(r); endsWord && start >= 0 {
				if !yield(text[start:i]) {
					return
				}
				start = -1
			}
			if inWord && start < 0 {
				start, isSingle = i, isUnspaced(r)
			}
		}
		if start >= 0 {
			yield(text[start:])
		}
	}
}

// wordSpans returns where the words of text begin and end. A word has its escapes and colours, so that normalize can split it as
// it splits an output.
func wordSpans(text string) (spans [][2]int) {
	canGrow := false // the last span
	for at := 0; at < len(text); {
		rest := strings.TrimLeft(text[at:], `\`)
		r, size := utf8.DecodeRuneInString(rest)
		color := colorLen(rest)
		end := len(text) - len(rest) + max(size, color)
		isPart := color > 0 || !isSeparator(r)
		if isPart && canGrow && !isUnspaced(r) {
			spans[len(spans)-1][1] = end
		} else if isPart {
			spans = append(spans, [2]int{at, end})
		}
		at, canGrow = end, isPart && !isUnspaced(r)
	}
	return spans
}

// wordCounts holds how many more times some texts have each word than an output has.
type wordCounts map[string]int

// countWords returns counts with n for each word of text. They have room for the words of a usual line, since growing is slow.
func countWords(text string, n int) wordCounts { return make(wordCounts, 28).add(text, n) }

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
	return strings.Contains(out, text) || showsLetters(out, text, "") || !countWords(text, 1).add(out, -1).hasAny(text, out)
}

// showsLetters reports whether out has text more often than other does, apart from spaces and punctuation other than stars.
func showsLetters(out, text, other string) bool {
	whole := letters(text)
	count := strings.Count(letters(out), whole)
	return whole != "" && count > 0 && count > strings.Count(letters(other), whole)
}

func letters(text string) string {
	text = normalize(text)
	kept := make([]byte, 0, len(text))
	for _, r := range text {
		if r == '*' || !isSeparator(r) {
			kept = utf8.AppendRune(kept, r)
		}
	}
	return asString(kept)
}
