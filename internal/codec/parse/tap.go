package parse

import (
	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	// tapFailure is a failed test in the Test Anything Protocol. A subtest is indented.
	tapFailure = lazyregexp.New(`^not ok$|^\s*not ok (\d+( |$)|[-#] )`)
	// tapDirective marks a failure as expected. In a test's name, # is escaped.
	tapDirective = lazyregexp.New(`(?i)\s#\s*(todo\b|skip)`)
)

// levelOfTAP returns the level of TAP's "not ok", and 0 for any other line.
func levelOfTAP(line []byte) record.Level {
	switch {
	case !hasPrefix(trimIndent(line), "not ok") || !tapFailure.Match(line):
		return 0
	case tapDirective.Match(line):
		return record.Info
	}
	return record.Error
}

// kindAfterTAP keeps a test's indented diagnostics with it. They are not a stack trace: the test's name identifies the
// failure.
func (j *joiner) kindAfterTAP(line []byte) lineKind {
	if indentLen(line) > indentLen(j.message) && levelOfTAP(line) == 0 {
		return continuation
	}
	return unrelated
}
