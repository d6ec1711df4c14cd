package outcome

import (
	"strings"

	"github.com/logbraid/logbraid/pkg/record"
)

// IsUncaughtException reports whether the Python module has written a record for an uncaught exception. Under a wrapper that
// record is the printed traceback.
func IsUncaughtException(r *record.Record) bool {
	firstLine, _, _ := strings.Cut(strings.TrimSpace(r.Error), "\n")
	printed := r.Logger == "stderr" && r.Msg == strings.TrimSpace(firstLine) && IntField(r, "pid") != nil
	return r.Stack != "" && (r.Logger == "uncaught" || printed)
}
