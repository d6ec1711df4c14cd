package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/pkg/record"
)

const numberPattern = `[-+]?(\d*\.?\d+(e[-+]?\d+)?(%|[nµm]?s)?|NaN|Inf)`

var (
	// bareValue matches <nil>, or a number that is not followed by a sentence: "3", "3, loss: 0.2", "3 loss=0.2".
	bareValue = lazyregexp.New(`^<nil>($|[\s,;.)])|^` + numberPattern + `\.?(\s*$|[,;]\s|\t|\s+[\w.]+(=|: ` + numberPattern + `))`)
	// fraction matches the start of a measurement: "0.0132 after 10 epochs". An integer in that position is a status or a
	// count of failures.
	fraction = lazyregexp.New(`^[-+]?(\d*\.\d+(e[-+]?\d+)?|\d+e-\d+)%?\s`)
)

// isHarmless reports whether the level word in a line from package log only labels a value, or is an ordinary word: "err:
// <nil>", "error: 0.0132", "alert: sent to 3 subscribers".
func isHarmless(line []byte) bool {
	line, _, _ = bytes.Cut(withoutLeadingControls(line), []byte("\n"))
	for at := 0; at < min(len(line), headBytes); {
		word, value, _ := bytes.Cut(line[at:], []byte(" "))
		name, labelled := bytes.CutSuffix(word, []byte(":"))
		if level := max(levelByWord(name), levelAtEnd(word, nil)); labelled && level != 0 {
			return statedLevel(textOf(line[:at])) == 0 && labelsValue(name, level, trimSpace(value)) // not "[ERROR] err: <nil>"
		}
		at += len(word) + 1
	}
	return false
}

func labelsValue(name []byte, level record.Level, value []byte) bool {
	if !isUpper(name) {
		switch string(bytes.ToLower(name)) {
		case "alert", "critical", "emergency", "severe":
			return true
		}
		if level == record.Error && fraction.Match(value) {
			return true
		}
	}
	return level <= record.Error && bareValue.Match(value) // "panic: <nil>" is a panic
}
