package overview

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const maxEndings = 8

// describeExit returns the signal or exit status in the record of a failed process, or "" for any other record.
// It is not part of a group's ID or title, which scripts and alerts.json keep.
func describeExit(r *record.Record) string {
	if r.Logger != wire.OwnLogger && r.Logger != "exec" || failures[r.Msg] == "" && r.Msg != "worker ended by signal" {
		return ""
	}
	how, _ := r.Str("signal")
	status, _ := r.Get("exit_status")
	code, _ := r.Get("exit_code")
	if number := cmp.Or(string(status), string(code)); how == "" && number != "" {
		how = "exit status " + number
	}
	if _, oom := r.Get("oom_kills"); oom {
		how += " (out of memory)"
	}
	return text.Clip(how, maxText)
}
