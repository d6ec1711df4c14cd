package parse

import (
	"bytes"
	"unicode"

	"github.com/logbraid/logbraid/internal/codec/encode"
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
	if j.paddedLevelWidth == 0 {
		j.paddedLevelWidth = j.skipped.readAll().paddedLevelWidth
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

// trackTaskLabel reports whether a line begins with a task's number, which srun --label right-aligns: " 3: ". A numbered list
// and Rust's frames look the same, so a width counts only once a task has printed a level or a traceback behind it.
func (p *pipeline) trackTaskLabel(line []byte) bool {
	width := labelWidth(line)
	if width == 0 {
		return false
	}
	j := &p.joiner
	if j.taskLabelWidth == 0 {
		j.taskLabelWidth = j.skipped.readAll().taskLabelWidth
	}
	if width != j.taskLabelWidth && !j.mayBeListItem(line) {
		text := trimIndent(line[width:])
		if string(text) == tracebackHeader || levelOfPartialLine(text) != 0 {
			j.taskLabelWidth = width
		}
	}
	return width == j.taskLabelWidth
}

// trimLabelPadding removes the spaces before a task's label. Such a line resembles a frame, so it hides passwords as one does.
func (p *pipeline) trimLabelPadding(line []byte) []byte {
	if line[0] != ' ' || p.opts.fileParser != nil {
		return trimIndent(line)
	}
	p.joiner.markTraceLike()
	return encode.RedactURLBytes(trimIndent(line))
}

// mayBeListItem reports whether a numbered line may belong to the open block. Without a heading, one space is taken for padding.
func (j *joiner) mayBeListItem(line []byte) bool {
	if !j.isOpen() || labelsAlign(line, j.message) {
		return false
	}
	return j.isTrace || j.expectsTrace || indentLen(line) > 1
}

// labelWidth returns the length of the number and colon that begin a line, with their padding, or 0.
func labelWidth(line []byte) int {
	text := bytes.TrimLeft(line, " ")
	n := countLeadingDigits(text)
	hasColon := hasPrefix(text[n:], ": ") || string(text[n:]) == ":"
	width := len(line) - len(text) + n + 1
	if n == 0 || !hasColon || width > len("9999:") {
		return 0
	}
	return width
}

// labelsAlign reports whether both lines begin with labels of one width.
func labelsAlign(a, b []byte) bool {
	width := labelWidth(a)
	return width > 0 && width == labelWidth(b)
}
