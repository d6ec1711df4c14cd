package parse

import (
	"bytes"
	"unicode"

	"github.com/logbraid/logbraid/internal/format/textline"
)

// A line whose first column is right-aligned begins with spaces, like one that continues a record. The column's constant
// width tells them apart.

// hasPaddedLevel reports whether a line's indentation only pads its level, as with %5p or %(levelname)8s.
func (j *joiner) hasPaddedLevel(line []byte) bool {
	width := levelWidth(line)
	isSourceCode := hasPrefix(j.prev, `  File "`)
	if width == 0 || isSourceCode || j.readHead(line).level == 0 {
		return false
	}
	isUsualWidth := width == len("ERROR") || width == len("CRITICAL")
	afterHeading := hasSuffix(j.message, ":")
	switch {
	case width == j.paddedLevelWidth:
		return true
	case width == levelWidth(j.message):
		return isUsualWidth || !afterHeading
	case afterHeading, j.head.level != 0, j.inException:
		return false
	}
	// The first log line after plain text. A row of counts has no words.
	hasWords := bytes.ContainsFunc(line[width:], unicode.IsLetter)
	hasTime := textline.ScanTime(bytes.TrimLeft(line[width:], " :|-[")) > 0
	return hasWords && (isUsualWidth || hasTime)
}

// levelWidth returns the length of the level in capitals that begins a line, with its padding, or 0.
func levelWidth(line []byte) int {
	text := bytes.TrimLeft(line, " ")
	word := text[:nameLen(text)]
	if !isUpper(word) || levelByWord(word) == 0 {
		return 0
	}
	return len(line) - len(text) + len(word)
}
