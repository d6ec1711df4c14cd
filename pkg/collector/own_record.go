package collector

import (
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A collectorRecord is one of the collector's own records. It has no seq yet: a failed group releases its seqs.
type collectorRecord struct {
	time   time.Time
	level  record.Level
	msg    string
	fields []any // pairs of key and value, which a []slog.Attr may follow

	// body is their encoding, up to the identity. It is made at once, so that a handler's error is formatted on its own goroutine.
	body []byte

	shown bool // a diagnostic has put the event on standard error
}

func (c collectorRecord) shownIf(shown bool) collectorRecord {
	c.shown = shown
	return c
}

// newCollectorRecord makes a record with the current time.
func newCollectorRecord(level record.Level, msg string, fields ...any) collectorRecord {
	return collectorRecord{level: level, msg: msg, fields: fields}.encodedAt(time.Now())
}

// encodedAt returns the record, encoded with the time t.
func (c collectorRecord) encodedAt(t time.Time) collectorRecord {
	l := encode.GetLine()
	defer l.Free()
	l.Start(t, c.level, wire.OwnLogger, c.msg)
	for i := 0; i < len(c.fields); i += 2 {
		if attrs, ok := c.fields[i].([]slog.Attr); ok {
			l.Attrs(attrs)
		} else if err, ok := c.fields[i+1].(error); ok {
			l.Err(err)
		} else {
			l.Any(c.fields[i].(string), c.fields[i+1])
		}
	}
	c.time = t
	c.body = slices.Clone(l.Finish(maxLocalRecordLen))
	return c
}

// newCollectorRecord makes a record about the run.
func (r *runState) newCollectorRecord(level record.Level, msg string, fields ...any) collectorRecord {
	return newCollectorRecord(level, msg, append([]any{"of_app", r.id.App, "of_worker", r.id.Worker, "of_run", r.id.Run}, fields...)...)
}
