// Package task reads and writes the file in which a process keeps its open tasks: the blocks of logbraid.context
// (python/logbraid/_tasks/_state.py) and the calls of publisher.Do. The file is memory-mapped, so its content survives a kill, and
// reading it does not disturb the process.
//
// The file has 64 slots of 1,024 bytes. The first byte of a slot is its state. It is written last and cleared first, so a
// kill never leaves a half-written slot that looks valid.
//
//	+ID OUTER FIELDS\nSTART\n   an open task
//	!ID OUTER FIELDS\nSTART\n   a Go task that a panic has unwound; the panic may have been recovered
//	XID OUTER FIELDS\nSTART\n   the same, after the panic was seen to be fatal
//
// ID counts from 1, OUTER is the ID of the enclosing task or 0, FIELDS is a JSON object that includes the fields of the
// enclosing tasks, and START is Unix time in nanoseconds. The last four bytes of the file count the open tasks that
// wait for a slot, little-endian.
//
// The format is unversioned, so the first line and the sizes must not change. A stored slot may lack the line with START.
package task

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

const (
	// Suffix follows the pid in the name of a process's file.
	Suffix = ".context"

	// OverflowKey is the key of [Table.OverflowCount] in a record.
	OverflowKey = "logbraid_more_tasks"

	// SampledKey is true in a record whose tasks were open some time before the death, and may have ended since.
	SampledKey = "logbraid_tasks_sampled"

	slotSize, numSlots = 1024, 64
	fileSize           = numSlots * slotSize
	overflowOffset     = fileSize - 4

	stateFree, stateOpen, stateUnwound, stateFatal = 0, '+', '!', 'X'
)

// DirIn returns the directory for task files inside a relay's directory.
func DirIn(relayDir string) string { return filepath.Join(relayDir, "processes") }

// A Task is a block of code with fields. Its JSON is stored in exit state files.
type Task struct {
	ID       uint64          `json:"id"`              // unique in its process
	ParentID uint64          `json:"outer,omitempty"` // ID of the enclosing task
	Fields   json.RawMessage `json:"fields"`
	Start    time.Time       `json:"start,omitzero"` // zero if the slot has none
}

// Age returns how long the task has been open, and whether that is known.
func (t Task) Age(now time.Time) (time.Duration, bool) {
	if t.Start.IsZero() {
		return 0, false
	}
	return max(0, now.Sub(t.Start)), true
}

// A Table is a snapshot of a process's tasks. Its lists are oldest first.
type Table struct {
	Open          []Task `json:"open"`           // including those that enclose others
	OverflowCount int    `json:"more,omitempty"` // open tasks that have no slot
	Unwound       []Task `json:"-"`
	FatalID       uint64 `json:"-"` // ID of the unwound task that [MarkFatal] was called for, or 0
}

// Innermost returns the open tasks that have no open task inside them.
func (t Table) Innermost() []Task {
	return slices.DeleteFunc(slices.Clone(t.Open), func(outer Task) bool {
		return slices.ContainsFunc(t.Open, func(inner Task) bool { return inner.ParentID == outer.ID })
	})
}

// Read returns the tasks in a file, or none if it cannot be read. The process may be running, so Read reads the file twice
// and omits any slot that changed in between, since it may be torn.
func Read(path string) Table {
	f, err := filesystem.Open(path)
	if err != nil {
		return Table{}
	}
	defer f.Close()
	first, second := make([]byte, fileSize), make([]byte, fileSize)
	_, _ = f.ReadAt(first, 0) // missing bytes count as free slots
	_, _ = f.ReadAt(second, 0)
	for at := 0; at < fileSize; at += slotSize {
		end := min(at+slotSize, overflowOffset)
		if !bytes.Equal(first[at:end], second[at:end]) {
			second[at] = stateFree
		}
	}
	return parse(second)
}

func parse(file []byte) Table {
	table := Table{OverflowCount: max(0, int(int32(binary.LittleEndian.Uint32(file[overflowOffset:]))))}
	for slot := range slices.Chunk(file, slotSize) {
		t, ok := parseSlot(slot)
		switch {
		case !ok:
		case slot[0] == stateOpen:
			table.Open = append(table.Open, t)
		case slot[0] == stateFatal:
			table.Unwound = append(table.Unwound, t)
			table.FatalID = max(table.FatalID, t.ID)
		default:
			table.Unwound = append(table.Unwound, t)
		}
	}
	byID := func(a, b Task) int { return cmp.Compare(a.ID, b.ID) }
	slices.SortFunc(table.Open, byID)
	slices.SortFunc(table.Unwound, byID)
	return table
}

func parseSlot(slot []byte) (t Task, ok bool) {
	if !slices.Contains([]byte{stateOpen, stateUnwound, stateFatal}, slot[0]) {
		return t, false
	}
	rest := slot[1:]
	t.ID, rest = cutNumber(rest, ' ')
	t.ParentID, rest = cutNumber(rest, ' ')
	fields, rest, _ := bytes.Cut(rest, []byte("\n"))
	isObject := bytes.HasPrefix(fields, []byte("{")) && json.Valid(fields)
	if t.ID == 0 || !isObject {
		return t, false
	}
	t.Fields = bytes.Clone(fields)
	// If the slot has no start, the remainder of an earlier, longer line may follow. That ends in a brace, so it
	// does not parse as a number.
	start, _ := cutNumber(rest, '\n')
	if start != 0 {
		t.Start = time.Unix(0, int64(start))
	}
	return t, true
}

// cutNumber returns the number before the separator, or 0 if that text is not a number, and the text after the separator.
func cutNumber(text []byte, separator byte) (n uint64, rest []byte) {
	digits, rest, _ := bytes.Cut(text, []byte{separator})
	n, err := strconv.ParseUint(string(digits), 10, 63)
	if err != nil {
		return 0, rest
	}
	return n, rest
}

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
		attrs = append(attrs, slog.Int64(wire.TaskAgeKey, age.Milliseconds()))
	}
	return attrs
}
