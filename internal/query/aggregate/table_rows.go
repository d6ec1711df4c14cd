package aggregate

import (
	"bytes"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// maxTableColumns bounds the program's columns in a table. A field that the user has named is never left out.
const maxTableColumns = 1000

// A tablePhase says what a scan does with a record.
type tablePhase uint8

const (
	fillAllRows    tablePhase = iota // the only scan, if there is no filter
	chooseRows                       // the first scan: the record matches, so its row appears
	fillChosenRows                   // the second scan: the record counts if its row appears
)

// A table is the state of [RunTable]. Batches are added in log order, so results do not depend on the scheduler.
type table struct {
	// The batches read these concurrently.
	TableSpec
	key         []string // the key's fields, without the job
	named       []string // the fields that the user has named in any flag, and those of the key
	jobOf       filter.TrailerJobResolver
	keepsAllOwn bool        // logbraid's own records count even below level warn
	readsRows   func() bool // see [reader.Log.HasRows]
	seed        maphash.Seed

	// Only Flush uses these.
	phase       tablePhase
	rows        []*tableRow
	byKey       map[string]*tableRow
	keyBytes    int
	fields      map[string]*tableField
	columns     []*tableField // the fields that some row has
	firstField  *tableField   // of the latest record; see tableField.next
	lastRow     *tableRow     // the latest result of rowOf; consecutive records often have one key
	recordCount uint64
	splits      splitKeys

	sawRecordWithoutKey, omittedColumn bool
}

// A tableField is a field of the program's records.
type tableField struct {
	name    string
	number  int    // counts the fields in the order of their first occurrence
	records uint64 // how many records have it, in a row or not
	column  int    // its index in table.columns and tableRow.cells, or one of the constants below

	next *tableField // the field that last followed it in a record, and most likely does again
}

const (
	notInAnyRow = -1
	neverColumn = -2 // a field of the key, or one of logbraid's
)

// A tableRow holds what the records of one job and key have in common.
type tableRow struct {
	id              string   // its key in table.byKey
	key             [][]byte // the JSON of the job, and of the key's fields
	cells           []cell   // may be shorter than table.columns
	start, end      [jsonline.TimeLen]byte
	records, errors uint64
	lastError       firstOrLast // the whole line
	deaths          outcome.RecentDeaths
	lastRecord      uint64 // table.recordCount at the latest record
	sortValue       sortValue
}

// A cell is last(FIELD), with the evidence for [table.mixedRowsNote].
type cell struct {
	firstOrLast
	origin  origin // of the latest value
	repeats bool   // one run has logged the field twice, or several calls have logged it
	differs bool   // it has had several values
}

func (t *table) isNamed(name []byte) bool { return slices.Contains(t.named, string(name)) }

func (t *table) addRecord(r *tableRecord) {
	t.recordCount++
	t.sawRecordWithoutKey = t.sawRecordWithoutKey || len(r.keys) == 0
	stamp := (*[jsonline.TimeLen]byte)(r.line[len(jsonline.HeadOpen):])
	var row *tableRow // only logbraid's records have several rows, and those have no members
	for key := range bytes.Lines(r.keys) {
		row = t.rowOf(key[:len(key)-1])
		t.splits.add(key, r.sharedJob, row != nil)
		if t.phase != chooseRows && row != nil && row.lastRecord != t.recordCount { // several tasks may have one key
			row.lastRecord = t.recordCount
			row.addRecord(r, stamp)
		}
	}
	if t.phase == chooseRows {
		return
	}
	expected := &t.firstField
	for _, m := range r.members {
		if *expected == nil || (*expected).name != string(m.name) {
			*expected = t.fieldOf(m.name, row != nil)
		}
		f := *expected
		if f == nil {
			continue
		}
		expected = &f.next
		f.records++
		if row != nil && t.ensureColumn(f) && m.raw[0] != 'n' {
			if f.column >= len(row.cells) {
				row.cells = append(row.cells, make([]cell, len(t.columns)-len(row.cells))...)
			}
			row.cells[f.column].addValue(&value{raw: m.raw, stamp: stamp}, r.origin)
		}
	}
}

// rowOf returns the row of a key, which it adds unless the rows have been chosen. The result may be nil.
func (t *table) rowOf(key []byte) *tableRow {
	if t.lastRow != nil && t.lastRow.id == string(key) {
		return t.lastRow
	}
	row := t.byKey[string(key)]
	if row == nil && t.phase != fillChosenRows {
		id := string(key)
		row = &tableRow{id: id, key: bytes.Split(jsonline.UnsafeBytes(id), []byte("\t")), lastError: firstOrLast{keepLast: true}}
		t.byKey[id] = row
		t.rows = append(t.rows, row)
		t.keyBytes += len(key)
	}
	t.lastRow = row
	return row
}

// fieldOf returns the field with a name. It returns nil for a new one if there are too many, unless it may become a column.
func (t *table) fieldOf(name []byte, inRow bool) *tableField {
	f := t.fields[string(name)]
	if f != nil {
		return f
	}
	hasRoom := len(t.fields) < maxFields || inRow && len(t.columns) < maxTableColumns
	if (!hasRoom || len(name) > maxNameLength) && !t.isNamed(name) {
		t.omittedColumn = t.omittedColumn || inRow
		return nil
	}
	f = &tableField{name: string(name), number: len(t.fields), column: notInAnyRow}
	if slices.Contains(t.key, f.name) || strings.HasPrefix(f.name, ownPrefix) {
		f.column = neverColumn
	}
	t.fields[f.name] = f
	return f
}

// ensureColumn makes a field a column if it can be one, and reports whether it is.
func (t *table) ensureColumn(f *tableField) bool {
	switch {
	case f.column != notInAnyRow:
	case len(t.columns) < maxTableColumns || slices.Contains(t.named, f.name):
		f.column = len(t.columns)
		t.columns = append(t.columns, f)
	default:
		t.omittedColumn = true
	}
	return f.column >= 0
}

func (t *table) checkLimits() error {
	return usage{len(t.rows), len(t.rows) * len(t.columns), t.keyBytes, "rows", "cells"}.check(t.MaxGroups, t.LimitAdvice)
}

// addRecord adds everything of a record but its fields.
func (row *tableRow) addRecord(r *tableRecord, stamp *[jsonline.TimeLen]byte) {
	if row.records == 0 || bytes.Compare(stamp[:], row.start[:]) < 0 {
		row.start = *stamp
	}
	if bytes.Compare(stamp[:], row.end[:]) > 0 {
		row.end = *stamp
	}
	row.records++
	if !r.isError {
		return
	}
	// A death counts once. Its first report has the cause, such as a panic, unless that report calls the cause unknown.
	if r.death == nil || row.deaths.Add(*r.death) {
		row.errors++
	} else if row.deaths[len(row.deaths)-1].Cause != outcome.Died {
		return
	}
	row.lastError.add(&value{raw: r.line, stamp: stamp})
}

func (c *cell) addValue(v *value, from origin) {
	if c.raw != nil {
		c.repeats = c.repeats || from.run == c.origin.run || from.call != c.origin.call
		c.differs = c.differs || !bytes.Equal(c.raw, v.raw)
	}
	c.keepLast, c.origin = true, from
	c.add(v)
}
