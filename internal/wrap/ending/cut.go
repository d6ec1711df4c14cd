package ending

import (
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/pkg/record"
)

// CleanupWindow is the interval around a process's death within which stopping a sibling counts as cleanup after that death.
const CleanupWindow = 5 * time.Second

// Account calls [ProcessEnd.Explain], and returns the tasks that this ending's record does not show at level warn or
// above. They need the records of [State.CutShort]. e and s may be nil.
func (e *ProcessEnd) Account(s *State) (cut *State) {
	e.Explain(s)
	if level, _ := e.Describe(); e == nil || e.Success() || level < record.Warn {
		return s
	}
	return s.BystanderTasks()
}

// CutLevel returns the level for the records of tasks that this ending cut short. e may be nil.
func (e *ProcessEnd) CutLevel() record.Level {
	if e != nil && e.Cleanup {
		return record.Info
	}
	return record.Warn
}

// HasTasks reports whether any task was open. s may be nil.
func (s *State) HasTasks() bool { return s != nil && len(s.Tasks)+s.More > 0 }

// CutShort returns a record for each innermost task of a process that ended at the given time, and one for all tasks that
// had no slot in the task table. s may be nil.
func (s *State) CutShort(pid int, at time.Time, level record.Level) (lines []*encode.Line) {
	if s == nil {
		return nil
	}
	add := func(attrs ...slog.Attr) {
		fields := append([]slog.Attr{slog.Int("pid", pid)}, attrs...)
		lines = append(lines, Record{level, wire.MsgTaskCutShort, fields}.Line(at))
	}
	for _, t := range s.Tasks {
		add(t.Attrs(at)...)
	}
	if s.More > 0 {
		add(slog.Int(task.MoreKey, s.More))
	}
	return lines
}
