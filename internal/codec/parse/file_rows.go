package parse

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A FileParser makes a record of each object in a JSON array, so that "logbraid query --json" can feed another query. The columns
// of such a row keep their names: a row of "--by worker" has that worker, and a column "event" is not the message.

// MayBeRows reports whether a text with this beginning may be an array of objects. A FileParser must read that from the start.
func MayBeRows(head []byte) bool {
	rest, isArray := bytes.CutPrefix(bytes.TrimSpace(bytes.TrimPrefix(head, []byte(byteOrderMark))), []byte("["))
	rest = bytes.TrimSpace(rest)
	return isArray && (len(rest) == 0 || rest[0] == '{' || rest[0] == ']')
}

// HasRows reports whether the text is rows, which need no timestamps.
func (f *FileParser) HasRows() bool { return f.arrays.isConfirmed && !f.hasRecordArray }

// ReleaseRows emits the rows of an array on the first line without waiting for the end. It is for a file that is followed.
func (f *FileParser) ReleaseRows() {
	if MayBeRows(f.lineEnds.sample) {
		f.feed(nil, true)
	}
	f.arrays.releaseArrays()
}

// Err returns [ErrRowTooLarge] if the parser ignores the rest of the text, or else nil.
func (f *FileParser) Err() error {
	if f.arrays.state == rowTooLarge {
		return ErrRowTooLarge
	}
	return nil
}

// handleElement emits an object of an array as one record, and reports false if it is no JSON.
func (f *FileParser) handleElement(raw []byte) bool {
	var o object
	raw = toValidUTF8(raw)
	members, isValid := o.scan(make([]jsonMember, 0, 24), raw)
	if !isValid {
		quoted, found := quoteNonFinite(raw)
		return found && f.handleElement(quoted)
	}
	f.arrays.isConfirmed = true // HasRows must be true before the first row is emitted
	isRecord := false
	_ = guard.Run(func() { isRecord = o.isLogRecord(members) }) // after a panic it is a row
	f.hasRecordArray = f.hasRecordArray || isRecord
	if isRecord || !f.emitRow(members) {
		f.pipeline.handleLine(jsonline.AppendCompact(nil, raw), 0)
	}
	return true
}

// isLogRecord reports whether an object is from a program's log, which may be one array too. It needs two of time, level and
// message under keys that are not a query's, or all three and one such key.
func (o *object) isLogRecord(members []jsonMember) bool {
	isLoggerKey := func(m jsonMember) bool {
		isHead := m.index >= 0 && isHeadSlot(jsonKeys[m.index].slot)
		return isHead && !jsonline.IsReservedKey(m.key) && string(m.key) != "event"
	}
	if !slices.ContainsFunc(members, isLoggerKey) {
		return false
	}
	o.fillSlots()
	evidence := 0
	for _, m := range members {
		if !o.hasFilledSlot(m) || !isHeadSlot(jsonKeys[m.index].slot) {
			continue
		}
		evidence++
		if isLoggerKey(m) {
			evidence++
		}
	}
	return evidence >= 4
}

func isHeadSlot(s slot) bool { return s == slotTime || s == slotLevel || s == slotMsg }

// emitRow emits a row as a record. It reports false if a column such as time or level has a value that a record cannot have.
func (f *FileParser) emitRow(columns []jsonMember) bool {
	row := f.row[:0]
	hasTime := false
	for _, c := range columns {
		if string(c.value) != "null" { // which stands for records that lacked the field
			row = append(append(jsonline.AppendQuoted(append(row, ','), c.key), ':'), c.value...)
			hasTime = hasTime || string(c.key) == "time"
		}
	}
	if !hasTime {
		row = append(f.fallbackTime().UTC().AppendFormat(append(row, `,"time":"`...), jsonline.TimeLayout), '"')
	}
	row[0] = '{'
	f.row = append(row, '}')
	f.pipeline.joiner.flush()
	f.releaseUndated() // a row that waited for a timestamp would lose its identity
	var isRow bool
	f.line, isRow = jsonline.AppendCanonical(f.line[:0], f.row)
	if isRow {
		f.emitPassedThrough()
	}
	return isRow
}
