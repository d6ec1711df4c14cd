package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/pkg/record"
)

// Rails begins the message of an exception with a newline, and repeats the request's tags on each line:
//
//	F, [2026-03-10T10:00:04.200000 #71] FATAL -- : [5b0c3e52]
//	[5b0c3e52] NoMethodError (undefined method `total' for nil):
//
// Errors are grouped by the first line of their message, so such an error takes the second line into its first. No other error
// without a message does: Python logs a TimeoutError as an empty text, and the next line is then whatever the program prints next.

var (
	// emptyRubyError matches the head of Ruby's Logger, with nothing after it but tags.
	emptyRubyError = lazyregexp.New(`(?:ERROR|FATAL) -- \S*:(?: +\[[^\]]*\])* *$`)
	railsException = lazyregexp.New(`^(?:\[[^\]]*\] +)*[A-Z]\w*(?:::\w+)* \(`)
	trailingTags   = lazyregexp.New(`(?:\[[^\[\]]*\] *)+$`)
)

// completesEmptyError reports whether the open block is an error of Rails without a message, and line is its exception.
func (j *joiner) completesEmptyError(line []byte) bool {
	isSecondLine := j.lineCount == 1 && j.part == 0 && j.sameRead
	return j.head.level >= record.Error && isSecondLine && railsException.Match(line) && emptyRubyError.Match(j.message)
}

// completeEmptyError adds the line that completesEmptyError has accepted, without the tags that it repeats.
func (j *joiner) completeEmptyError(line []byte) {
	j.message = bytes.TrimRight(j.message, " \t")
	text := trimIndent(bytes.TrimPrefix(line, trailingTags.Find(j.message)))
	j.message = append(append(j.message, ' '), text...)
}
