// Package textwidth measures, truncates and wraps printable text by the columns that it takes on a terminal.
// It never splits a grapheme cluster, such as a letter with its accent.
package textwidth

import (
	"strings"

	"github.com/rivo/uniseg"
)

// Of returns the width of text.
func Of(text string) int {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return uniseg.StringWidth(text)
		}
	}
	return len(text) // most text is ASCII, and segmenting it would dominate the time to print a table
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
		first, _, _, _ := uniseg.FirstGraphemeClusterInString(words, -1)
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
	for state := -1; length < len(text); {
		cluster, _, columns, next := uniseg.FirstGraphemeClusterInString(text[length:], state)
		if columns > width {
			break
		}
		length += len(cluster)
		width -= columns
		state = next
	}
	return length
}
