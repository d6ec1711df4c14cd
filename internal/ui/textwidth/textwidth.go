// Package textwidth measures, truncates and wraps printable text by the columns that it takes on a terminal.
// It never splits a grapheme cluster, such as a letter with its accent.
package textwidth

import (
	"strings"

	"github.com/clipperhouse/displaywidth"
)

// Of returns the width of text.
func Of(text string) int { return displaywidth.String(text) }

// First returns the first grapheme cluster of text, and its width.
func First(text string) (cluster string, width int) {
	clusters := displaywidth.StringGraphemes(text)
	if !clusters.Next() {
		return "", 0
	}
	return clusters.Value(), clusters.Width()
}

// Truncate returns text if it fits into width. Otherwise it returns as much of it as fits together with tail, or "" if tail does not fit.
func Truncate(text string, width int, tail string) string {
	if fitting(text, width) == len(text) {
		return text
	}
	if Of(tail) > width {
		return ""
	}
	return text[:fitting(text, width-Of(tail))] + tail
}

// Wrap breaks text into lines that fit into width, each with the text's indentation. It splits a word only if the word fills a line.
// A character that is wider than a line gets a line of its own.
func Wrap(text string, width int) (lines []string) {
	words := strings.TrimLeft(text, " ")
	indent := text[:len(text)-len(words)]
	for {
		first, _ := First(words)
		end := max(len(first), fitting(words, width-len(indent)))
		if end == len(words) {
			return append(lines, indent+words)
		}
		if space := strings.LastIndexByte(words[:end+1], ' '); space > 0 {
			end = space
		}
		lines = append(lines, indent+words[:end])
		words = strings.TrimLeft(words[end:], " ")
	}
}

// fitting returns the length in bytes of the longest prefix of text that fits into width.
func fitting(text string, width int) (length int) {
	for clusters := displaywidth.StringGraphemes(text); clusters.Next() && clusters.Width() <= width; {
		length += len(clusters.Value())
		width -= clusters.Width()
	}
	return length
}
