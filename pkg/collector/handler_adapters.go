package collector

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
)

// ToLogrus returns a handler for Config.Extra that fires hook for each record of the hook's levels. The hook then runs
// in the collector, instead of in each worker.
//
// The entry is rebuilt from the stored record. Its Data has JSON values, except that the record's error is an error
// with the same text. Data also has app, worker, run and seq, and the record's logger, caller and stack. Time is in
// UTC, and Caller is nil. If the hook buffers, flush it in the result's Close.
//
// The hook gets the fatal and panic records of all workers. If it exits on those, it ends the collector's process.
//
// The hook must not write to this log. [Start] refuses a publisher's hook, but cannot detect one that is wrapped.
func ToLogrus(name string, hook logrus.Hook) UserHandler {
	if refusal := adapterRefusal(hook); refusal != "" {
		return UserHandler{Name: name, refusal: refusal}
	}
	levels := slices.Clone(hook.Levels())
	u := perRecordHandler(name, func(r record.Record) error {
		entry := hookEntry(r)
		if !slices.Contains(levels, entry.Level) {
			return nil
		}
		return hook.Fire(entry)
	})
	if len(levels) > 0 { // less severe records must not fill the queue
		u.Filter.Level = record.Panic - record.Level(min(slices.Max(levels), logrus.TraceLevel))
	}
	return u
}

// ToSlog returns a handler for Config.Extra that passes each record to h, if h is enabled for its level. The attributes
// are the fields that [ToLogrus] describes, sorted by key; objects become groups. Trace is [slog.LevelDebug]-4, fatal is
// [slog.LevelError]+4, and panic is [slog.LevelError]+8. Records that h is not enabled for still wait in the queue, so
// set the result's Filter if h is slow, and its Close if h buffers. Like a hook, h must not exit on a fatal record.
//
// h must not write to this log, as the handler of [slog.Default] usually does. [Start] refuses slog's built-in handler
// and a publisher's, but cannot detect one that is wrapped.
func ToSlog(name string, h slog.Handler) UserHandler {
	if refusal := adapterRefusal(h); refusal != "" {
		return UserHandler{Name: name, refusal: refusal}
	}
	return perRecordHandler(name, func(r record.Record) error {
		const step = slog.LevelWarn - slog.LevelInfo
		ctx := context.Background()
		level := step * (slog.Level(cmp.Or(r.Level, record.Info)) - slog.Level(record.Info))
		if !h.Enabled(ctx, level) {
			return nil
		}
		out := slog.NewRecord(r.Time, level, r.Msg, 0)
		out.AddAttrs(sortedAttrs(hookEntry(r).Data)...)
		return h.Handle(ctx, out)
	})
}

// adapterRefusal returns why a hook or an slog handler cannot be used, or "". It goes by the names of types, because
// slog does not export its own, and a collector does not import package publisher.
func adapterRefusal(destination any) string {
	const advice = "; pass one that writes elsewhere, such as slog.NewJSONHandler(os.Stdout, nil) or a syslog hook"
	if destination == nil {
		return "has a nil handler or hook"
	}
	t := reflect.TypeOf(destination)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case t.PkgPath() == "log/slog" && t.Name() == "defaultHandler":
		return "would loop: slog's built-in handler writes through package log, which can lead back into this log" + advice
	case t.PkgPath() == "github.com/logbraid/logbraid/pkg/publisher":
		return "would loop: a publisher's handler or hook logs each record again" + advice
	}
	return ""
}

// perRecordHandler takes one record per call, so that a panic costs one record, and Close sees each as progress.
func perRecordHandler(name string, handle func(record.Record) error) UserHandler {
	return UserHandler{Name: name, MaxRecords: 1, Handle: func(lines Lines) (first error) {
		for line := range lines.All() {
			r, err := record.Parse(line)
			if err == nil {
				err = handle(r)
			}
			if first == nil {
				first = err
			}
		}
		return first
	}}
}

// hookEntry is a formatter's entry with an error value, which error trackers look for, and with a context.
func hookEntry(r record.Record) *logrus.Entry {
	entry := logrusEntry(r, false)
	entry.Context = context.Background()
	if r.Error != "" {
		entry.Data[logrus.ErrorKey] = errors.New(r.Error)
	}
	return entry
}

func sortedAttrs(fields map[string]any) []slog.Attr {
	attrs := make([]slog.Attr, 0, len(fields))
	for key, value := range fields {
		object, _ := value.(map[string]any)
		if len(object) > 0 && key != "" { // slog omits an empty group, and inlines one without a name
			attrs = append(attrs, slog.GroupAttrs(key, sortedAttrs(object)...))
		} else {
			attrs = append(attrs, slog.Any(key, value))
		}
	}
	slices.SortFunc(attrs, func(a, b slog.Attr) int { return cmp.Compare(a.Key, b.Key) })
	return attrs
}
