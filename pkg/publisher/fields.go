package publisher

import (
	"log/slog"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// boundFields are the fields and groups that With has given a logger. They are encoded once, after the constant fields of
// the run at that time. The zero value has none.
type boundFields struct {
	prefix *encode.FieldPrefix
	run    *run // whose constant fields are in prefix
}

// with returns b followed by what build adds. r is the logger's current run.
func (b boundFields) with(r *run, build func(*encode.Line)) boundFields {
	if b.prefix == nil {
		b = boundFields{r.encodedFields, r}
	}
	return boundFields{encode.NewFieldPrefix(b.prefix, build), b.run}
}

// prefixFor returns the leading fields of a record for r.
func (b boundFields) prefixFor(r *run) *encode.FieldPrefix {
	if b.prefix == nil {
		return r.encodedFields
	}
	return b.prefix
}

// addMissing ends a record for r with the constant fields that the prefix lacks, if that was encoded for an earlier run.
func (b boundFields) addMissing(r *run, line *encode.Line) {
	if b.prefix == nil || b.run == r {
		return
	}
	line.CloseGroups()
	for i, field := range r.constantAttrs {
		if !slices.ContainsFunc(b.run.constantAttrs, func(a slog.Attr) bool { return a.Key == field.Key }) {
			line.MergeAttrs(r.constantAttrs[i : i+1])
		}
	}
}
