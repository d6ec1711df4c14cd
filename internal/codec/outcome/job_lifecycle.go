package outcome

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// MayBeJobLifecycle is a prefilter for [ParseJobLifecycle] that allocates nothing. Few other lines pass it.
func MayBeJobLifecycle(line []byte) bool {
	rest := line[min(len(line), len(jsonline.HeadOpen)+jsonline.TimeLen):]
	const own = `","logger":"logbraid","msg":"logbraid `
	hasPrefix := bytes.HasPrefix(rest, []byte(`","level":"info`+own)) || bytes.HasPrefix(rest, []byte(`","level":"error`+own))
	return hasPrefix && bytes.Contains(rest, []byte(`app":"logbraid"`))
}

// ParseJobLifecycle parses a line if it is one of logbraid's own records of a job's start or end. A command that prints another log
// produces records with the same text, but with its own app and worker; those are rejected.
func ParseJobLifecycle(line []byte) (r record.Record, ok bool) {
	if !MayBeJobLifecycle(line) {
		return r, false
	}
	r, err := record.Parse(line)
	if err != nil || r.Foreign || r.App != wire.OwnLogger {
		return r, false
	}
	collector, standby := r.Worker == wire.CollectorWorkerName, r.Worker == wire.JobWorkerName && wire.JobOf(r.Run) != ""
	switch r.Msg {
	case wire.MsgCollectorStarted:
		return r, collector
	case wire.MsgJobStarted:
		return r, standby
	}
	return r, endingsByMsg[r.Msg].Scope == Job && (collector || standby)
}
