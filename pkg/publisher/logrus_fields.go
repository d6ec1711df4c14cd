package publisher

import (
	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/worker/logrusmask"
)

func appendLogrusFields(line *encode.Line, fields []logrusmask.Field, f logrus.Formatter, replace redact.Original) {
	_, asJSON := f.(*logrus.JSONFormatter)
	_, usesFormat := f.(*logrus.TextFormatter) // a custom formatter may print an error's own text
	for _, field := range fields {
		k, v := field.Key, field.Value
		_, isText := v.(string)
		kept := !isText || k != loggerKey
		if kept && replace != nil {
			k, v, kept = replace.Field(k, v)
		}
		if usesFormat {
			v = encode.WithFormattedError(v)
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
