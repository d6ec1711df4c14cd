package task

import (
	"encoding/json"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// reservedKeys are the keys that logbraid uses in the records of endings. A task's fields must not replace them.
var reservedKeys = []string{"pid", "signal", "oom_kills", "exit_status", "exit_code", "state", "command", "contexts", "dead_run",
	"last_seq", "recovered", "duration_ms", "error", "stack"}

// RecordKey returns the key that a task's field has in logbraid's own records.
func RecordKey(field string) string {
	if slices.Contains(reservedKeys, field) {
		return "fields." + field
	}
	return field
}

// Attrs returns the task's fields and its age, as attributes for a record about the task.
func (t Task) Attrs(now time.Time) (attrs []slog.Attr) {
	for key, value := range jsonline.Fields(t.Fields) {
		attrs = append(attrs, slog.Any(RecordKey(string(jsonline.Unescape(key))), json.RawMessage(value)))
	}
	if age, known := t.Age(now); known {
		attrs = append(attrs, slog.Int64(wire.AgeKey, age.Milliseconds()))
	}
	return attrs
}
