package page

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const contextRecords = 10 // on each side

// A contextRecord is a record of a context.
type contextRecord struct {
	displayRecord
	Process string `json:"process,omitempty"` // the requested record's pid, if its neighbours in the run have others
}

// recordsAround returns the context of the record that the parameters run, seq and time identify. With "process", a context
// that mixes processes is replaced by the last records of the record's own.
func recordsAround(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	v := r.URL.Query()
	seq, seqErr := strconv.ParseUint(v.Get("seq"), 10, 64)
	at, timeErr := time.Parse(time.RFC3339Nano, v.Get("time"))
	lacksRun := req.Filter.Run == "" && seq > 0 // another program's record may have neither
	if seqErr != nil || timeErr != nil || lacksRun {
		return nil, errors.New("run, seq and time must identify a record")
	}
	around, err := overview.ReadContext(r.Context(), log, reader.Ref{Time: at, Run: req.Filter.Run, Seq: seq}, contextRecords)
	found := around.Records
	if around.Process != nil && v.Has("process") {
		found, err = around.Process.ReadHistory(r.Context(), log, 2*contextRecords)
	}
	lines := []contextRecord{}
	for _, f := range found {
		if f.Notice != "" {
			continue
		}
		l := contextRecord{displayRecord: newDisplayRecord(f.Line, math.MaxInt, nil)}
		l.IsTarget = f.Match
		if f.Match && around.Process != nil {
			l.Process = around.Process.PID()
		}
		lines = append(lines, l)
	}
	return lines, err
}
