package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// isCountOrNegation reports whether a label's value makes it a count or a negation, rather than a level: "errors: 0", "error: none".
func isCountOrNegation(value []byte) bool {
	if i := bytes.IndexAny(value, ",;\t"); i >= 0 {
		if beginsSentenceWithNumber(trimIndent(value)) {
			return false
		}
		value = value[:i]
	}
	value = bytes.TrimSpace(value)
	switch string(bytes.ToLower(value)) {
	case "none", "null", "nil", "false", "no", "off", "low":
		return true
	}
	return countLeadingDigits(value) == len(value)
}

var (
	// numberThenWords matches "1,204 rows" and "503, retrying", and captures the words.
	numberThenWords = lazyregexp.New(`^[1-9]\d*(?:(?:,\d+)+|[,;]) (\pL.*)`)
	// nextCount matches the next item of a summary: "ok: 3", "ok 3" or "rows read: 3".
	nextCount = lazyregexp.New(`^\w+([:=]| [\d.]+([,;]|$))|^[\w ]+: [\d.]+([,;]|$)`)
)

// beginsSentenceWithNumber distinguishes "1,204 rows were rejected" and "503, retrying" from "3, warnings: 7".
func beginsSentenceWithNumber(value []byte) bool {
	if countLeadingDigits(value) == 0 {
		return false
	}
	match := numberThenWords.FindStringSubmatch(unsafeString(value))
	return match != nil && !nextCount.Match([]byte(match[1]))
}

// measuredValue matches a colon and a decimal, a percentage or <nil>, at the end of the line or before the next label.
var measuredValue = lazyregexp.New(`^: *(<nil>|-?\d+(\.\d+|(\.\d+)?(%|e[-+]\d+)))(\s*$|[,;]? \w+[:=])`)

// isMeasuredError reports whether word and rest are a result, as in "split=test error: 0.123".
func isMeasuredError(word, rest []byte) bool {
	return (string(word) == "error" || string(word) == "Error") && measuredValue.Match(rest)
}
