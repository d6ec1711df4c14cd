package overview

import (
	"cmp"
	"strings"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// describeExit returns the exit status or signal in a record of a process's end, or "". It serves as the type of the
// error, so different endings are different groups.
//
// The error of a stopped worker is the cause of its context, often the exit status of another worker. The record's text
// is changed to tell the two apart.
func describeExit(r *record.Record) string {
	worker := r.Logger == wire.OwnLogger && strings.HasPrefix(r.Msg, "worker ")
	if !worker && (r.Logger != "exec" || !strings.HasPrefix(r.Msg, "command ")) {
		return ""
	}
	how, _ := r.Str("signal")
	status, _ := r.Get("exit_status")
	code, _ := r.Get("exit_code")
	if number := cmp.Or(string(status), string(code)); how == "" && number != "" {
		how = "exit status " + number
	}
	if _, oom := r.Get("oom_kills"); oom {
		how += ", out of memory"
	}
	if how != "" && r.Error != "" {
		r.Msg, r.Error = r.Msg+" ("+how+")", "its context ended: "+r.Error
	}
	return how
}
