package collector

import (
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A collectorRecord is one of the collector's own records, up to its identity. It has no seq yet: a failed group releases its seqs.
type collectorRecord []byte

// newCollectorRecord encodes a collectorRecord. Its fields are pairs of key and value, which a []slog.Attr may follow.
func newCollectorRecord(level record.Level, msg string, fields ...any) collectorRecord {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), level, wire.OwnLogger, msg)
	for i := 0; i < len(fields); i += 2 {
		if attrs, ok := fields[i].([]slog.Attr); ok {
			l.Attrs(attrs)
		} else if err, ok := fields[i+1].(error); ok {
			l.Err(err)
		} else {
			l.Any(fields[i].(string), fields[i+1])
		}
	}
	return slices.Clone(l.Finish(maxLocalRecordLen))
}

// newCollectorRecord makes a record about the run.
func (r *runState) newCollectorRecord(level record.Level, msg string, fields ...any) collectorRecord {
	return newCollectorRecord(level, msg, append([]any{"of_app", r.id.App, "of_worker", r.id.Worker, "of_run", r.id.Run}, fields...)...)
}
