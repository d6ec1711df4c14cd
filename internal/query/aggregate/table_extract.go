package aggregate

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// A tableBatch does the costly part of a table, the parsing. It is a [reader.Batch]. Unlike an [extractor] it does not know the
// fields beforehand, so it splits each record into all of them.
type tableBatch struct {
	table     *table
	derived   *filter.DerivedFields
	trailer   jsonline.TrailerScanner
	readsEnds bool // a named field may be in a line's head or trailer
	queue     recordQueue

	// These are for the current line.
	text    []byte // the line with its derived fields, the names of nested fields, and the keys
	members []member
}

// A tableRecord is a record that counts in a table.
type tableRecord struct {
	recordFacts
	line    []byte   // only as far as its time, unless it is an error
	keys    []byte   // a line for each row that it belongs to: the job and the key's values as JSON, with tabs between them
	members []member // the program's fields
}

type recordFacts struct {
	origin    origin
	isError   bool
	death     *outcome.Death // nil unless it reports one
	sharedJob string         // see [filter.TrailerJobResolver]
}

// A member is one field of a record. A nested field has a dotted name.
type member struct{ name, raw []byte }

// An origin says who has logged a record. It serves only a note, so a collision of its hashes does no harm.
type origin struct {
	call uint32 // of the app and the beginning of the message, which stand for the line of code
	run  uint32
}

func (b *tableBatch) originOf(line []byte, head *jsonline.Head) origin {
	msg := bytes.TrimPrefix(line[head.RestOffset:], []byte(`,"msg":"`))
	msg = msg[:min(len(msg), 16)] // the rest may have values
	msg = msg[:jsonline.PlainEnd(msg, 0)]
	hash := func(text []byte) uint32 { return uint32(maphash.Bytes(b.table.seed, text)) }
	return origin{call: hash(b.trailer.App) + hash(msg), run: hash(b.trailer.Run)}
}

func newTableBatch(t *table, derived *filter.DerivedFields) *tableBatch {
	return &tableBatch{table: t, derived: derived, readsEnds: slices.ContainsFunc(t.named, jsonline.IsReservedKey[string])}
}

// Flush adds the batch to the table.
func (b *tableBatch) Flush() error {
	b.queue.drain(b.table.addRecord)
	return b.table.checkLimits()
}

// Add adds a line to the batch. It returns false if the line is invalid.
func (b *tableBatch) Add(line []byte) (valid bool) {
	b.text, b.members = b.text[:0], b.members[:0]
	if b.derived != nil {
		b.text = b.derived.Append(b.text, line)
		line = b.text
	}
	head, valid := jsonline.ScanHead(line)
	if !b.trailer.Scan(line) {
		b.trailer = jsonline.TrailerScanner{}
	}
	if !valid || !b.split(line, head.RestOffset) {
		return false
	}
	r := tableRecord{line: line[:len(jsonline.HeadOpen)+jsonline.TimeLen], members: b.members}
	own := isOwn(&head, line)
	if record.Level(head.Level) >= record.Error {
		r.line, r.isError = line, true
		parsed, _ := record.Parse(line) // the line is valid
		if death, ok := outcome.DeathOf(&parsed); ok {
			r.death = &death
		}
		own = own || r.death != nil || outcome.IsUncaughtException(&parsed)
	}
	start := len(b.text)
	switch {
	case !own || b.table.readsRows():
		r.sharedJob = b.addKey(b.trailer.Trailer, r.members)
	case b.table.keepsAllOwn || record.Level(head.Level) >= record.Warn:
		b.addKeysOfOwn(r.members)
		r.members = nil
	default:
		return true
	}
	r.keys = b.text[start:]
	r.origin = b.originOf(line, &head)
	b.queue.push(&r)
	return true
}

// split adds the members of a line whose head ends at an offset, and reports whether the line is valid.
func (b *tableBatch) split(line []byte, headEnd int) bool {
	fields, stop := jsonline.Scanner{Data: line, Offset: headEnd, Count: 1}, b.trailer.Start
	if b.readsEnds {
		fields, stop = jsonline.Scanner{Data: line}, -1
	}
	for fields.Offset != stop {
		key, raw, ok := fields.Next()
		if !ok {
			return fields.IsWhole()
		}
		if !jsonline.IsReservedKey(key) || b.readsEnds && b.table.isNamed(key) {
			b.addMember(jsonline.Unescape(key), raw)
		}
	}
	return true
}

// addMember adds a field, or the fields within an object. The object itself is added only if the user has named it.
func (b *tableBatch) addMember(name, raw []byte) {
	if raw[0] != '{' || b.table.isNamed(name) {
		b.members = append(b.members, member{name, raw})
	}
	if raw[0] != '{' {
		return
	}
	for key, inner := range jsonline.Fields(raw) {
		start := len(b.text)
		b.text = append(append(append(b.text, name...), '.'), jsonline.Unescape(key)...)
		b.addMember(b.text[start:], inner)
	}
}

// addKey adds the key of a record's row to the text, unless the record lacks one of the key's fields.
func (b *tableBatch) addKey(tail jsonline.Trailer, members []member) (sharedJob string) {
	key := b.text
	job, sharedJob := b.table.jobOf(tail)
	if len(job) > 0 {
		key = jsonline.AppendQuoted(key, job)
	} else {
		key = appendCanonical(key, valueOf(members, wire.JobField)) // a row of an earlier query may have it
	}
	for _, name := range b.table.key {
		raw := valueOf(members, name)
		if raw == nil {
			return ""
		}
		key = appendCanonical(append(key, '\t'), raw)
	}
	b.text = append(key, '\n')
	return sharedJob
}

// addKeysOfOwn is addKey for one of logbraid's records. The report of a death belongs to the run that has died, and to the row
// of each task that was open.
func (b *tableBatch) addKeysOfOwn(members []member) {
	tail := b.trailer.Trailer
	members = slices.Clip(members)
	if run := valueOf(members, wire.DeadRunKey); run != nil {
		members = append(members, member{[]byte("run"), run})
		dead := jsonline.Trailer{Run: jsonline.Unquote(run), Seq: 1}
		if job, _ := b.table.jobOf(dead); len(job) > 0 {
			tail = dead
		}
	}
	b.addKey(tail, members)
	var tasks []json.RawMessage
	_ = json.Unmarshal(valueOf(members, "contexts"), &tasks) // most records have no such list
	for _, task := range tasks {
		first := len(b.members)
		for key, raw := range jsonline.Fields(task) {
			b.addMember(jsonline.Unescape(key), raw)
		}
		b.addKey(tail, slices.Concat(members, b.members[first:]))
	}
}

// valueOf returns the JSON of the last member with this name, or nil if there is none or it is null.
func valueOf(members []member, name string) []byte {
	for _, m := range slices.Backward(members) {
		if string(m.name) == name && string(m.raw) != null {
			return m.raw
		}
	}
	return nil
}
