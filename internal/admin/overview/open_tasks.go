package overview

import (
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// TaskAge formats a task's age, or returns "-" if it is unknown.
func TaskAge(t wire.Task) string {
	if t.Started.IsZero() {
		return "-"
	}
	return roundDuration(time.Duration(t.Age*1000) * time.Millisecond).String()
}

// TaskFields formats a task's fields as in a record's text.
func TaskFields(t wire.Task) string {
	var texts []string
	for _, f := range record.SplitText(t.Fields).Fields {
		texts = append(texts, f.Text)
	}
	return strings.Join(texts, " ")
}
