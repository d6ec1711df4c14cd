package publisher

import (
	"fmt"
	"strings"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/worker/logrusmask"
)

func appendLogrusFields(line *encode.Line, fields []logrusmask.Field, asJSON bool, replace redact.Original) {
	for _, field := range fields {
		k, v := field.Key, field.Value
		_, isText := v.(string)
		kept := !isText || k != loggerKey
		if kept && replace != nil {
			k, v, kept = replace.Field(k, v)
		}
		if err, ok := v.(formattingError); ok && !asJSON {
			v = printedError{err}
		}
		switch err, isError := v.(error); {
		case !kept:
		case isError && k == logrus.ErrorKey:
			line.Err(err)
		case v == nil && k == logrus.ErrorKey: // WithError(nil)
		case asJSON:
			line.Any(k, v)
		default:
			line.AnyAsText(k, v)
		}
	}
}

type formattingError interface {
	error
	fmt.Formatter
}

// printedError has the text that TextFormatter prints for an error with a Format method, if that method hides a part of the
// error's own text. What Format only adds, such as a stack, stays out of the text.
type printedError struct{ err error }

func (e printedError) Error() string {
	printed := fmt.Sprint(e.err)
	own := fmt.Sprint(struct{ error }{e.err}) // calls Error, and recovers if err is a nil pointer
	if strings.Contains(printed, own) {
		return own
	}
	return printed
}

func (e printedError) Unwrap() error { return e.err }
