package groups

import (
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
)

// The states of a Mark.
const (
	Muted    = "muted"
	Resolved = "resolved"
	Back     = "back" // it has a record that is dated after it was resolved
)

// A Mark shows that the user has muted or resolved a group. The zero value means neither.
type Mark struct {
	State string    `json:"state"`
	At    time.Time `json:"at"`             // when the group was muted or resolved
	Until time.Time `json:"until,omitzero"` // the end of a mute, unless it has none
}

// Describe returns the state, with the end of a mute.
func (m Mark) Describe(now time.Time) string {
	if m.Until.IsZero() {
		return m.State
	}
	return m.State + " until " + text.FormatTime(m.Until, now)
}

// Prefix returns the text that goes before the group's description.
func (m Mark) Prefix(now time.Time) string {
	if m.State == "" {
		return ""
	}
	return "[" + m.Describe(now) + "] "
}
