package outcome

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// RepeatsTask reports whether a field of a line is an ending's list of a single task, whose fields the line also has by
// themselves. Text for people leaves it out.
func RepeatsTask(line []byte, key string, value []byte) bool {
	if key != "contexts" || !wire.IsOutcomeLogger(jsonline.Text(jsonline.Lookup(line, "logger"))) {
		return false
	}
	var tasks []map[string]json.RawMessage
	if err := json.Unmarshal(value, &tasks); err != nil || len(tasks) != 1 {
		return false
	}
	for name, value := range tasks[0] {
		if !bytes.Equal(jsonline.Lookup(line, name), value) {
			return false
		}
	}
	return true
}

// WithoutRepeatedTask returns a copy of line without the field that [RepeatsTask], or else line itself.
func WithoutRepeatedTask(line []byte) []byte {
	if !bytes.Contains(line, []byte(`contexts":[`)) { // saves scanning the fields
		return line
	}
	for s := (jsonline.Scanner{Data: line}); ; {
		start := s.Offset
		key, value, ok := s.Next()
		if !ok {
			return line
		}
		if start > 0 && RepeatsTask(line, string(key), value) {
			return slices.Concat(line[:start], line[s.Offset:])
		}
	}
}
