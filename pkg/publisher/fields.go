package publisher

import (
	"context"
	"log/slog"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/redact"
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

type fieldsKey struct{}

// WithFields returns a context that carries fields. They are added to the record of each log call that is passed this
// context or one derived from it: slog's InfoContext and the like, and logrus's WithContext. args are as for
// [slog.Logger.With].
//
//	ctx = publisher.WithFields(ctx, "trial", 17)
//	slog.InfoContext(ctx, "epoch done", "loss", 0.25) // has trial=17
//
// A field replaces one with the same key in ctx. Fields are added outside any group. If the log call has the same key
// with another value, that value keeps the key, and the context's is stored as KEY#2.
func WithFields(ctx context.Context, args ...any) context.Context {
	var given slog.Record // unlike slog.Group, it allocates nothing for a few fields
	given.Add(args...)
	fields := slices.Grow(slices.Clip(fieldsOf(ctx)), given.NumAttrs()) // a copy, unless there is nothing to change
	for a := range given.Attrs {
		i := slices.IndexFunc(fields, func(old slog.Attr) bool { return old.Key == a.Key && a.Key != "" })
		if i < 0 {
			fields = append(fields, a)
		} else {
			fields[i] = a
		}
	}
	return context.WithValue(ctx, fieldsKey{}, fields)
}

func fieldsOf(ctx context.Context) []slog.Attr {
	fields, _ := ctx.Value(fieldsKey{}).([]slog.Attr)
	return fields
}

// addContextFields adds what a call's context has for the record. No field may follow: it closes the groups.
func (r *run) addContextFields(line *encode.Line, ctx context.Context, groups []string, replace redact.Original) {
	if ctx == nil {
		return
	}
	if contextAttrs := r.cfg.ContextAttrs; contextAttrs != nil {
		attrs := replace.Attrs(groups, contextAttrs(ctx))
		line.OpenLayer()
		line.Attrs(attrs)
		if line.CloseGroups() { // queries and the export look for a trace outside of them
			for i, a := range attrs {
				if a.Key == "trace_id" || a.Key == "span_id" {
					line.MergeAttrs(attrs[i : i+1])
				}
			}
		}
	}
	if fields := fieldsOf(ctx); len(fields) > 0 {
		line.CloseGroups()
		line.MergeAttrs(replace.Attrs(nil, fields))
	}
}
