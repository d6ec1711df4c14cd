package record

import (
	"encoding/json"
	"iter"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Constants of the wire format and of logbraid's own records.
//
// Deprecated: docs/wire.md and docs/own-records.md specify them.
const (
	HeaderName = "Logbraid"
	S2         = "s2"
	RunLen     = 10
	EndLen     = 22
	TailRoom   = 512
	OwnLogger  = "logbraid"
	MsgDropped = "records dropped"
	MsgLost    = "records lost"
)

// Field returns the JSON of a key.
//
// Deprecated: Use [Record.Get].
func (r Record) Field(key string) (json.RawMessage, bool) { return r.Get(key) }

// Fields yields the top-level keys of a line, with their JSON.
//
// Deprecated: Use [Parse] and [Record.Fields].
func Fields(line []byte) iter.Seq2[[]byte, []byte] { return jsonline.Fields(line) }

// Valid returns why a line is not one JSON object, or nil.
//
// Deprecated: Use [Parse].
func Valid(line []byte) error { return jsonline.Valid(line) }

// AppendString appends s as a JSON string.
//
// Deprecated: Use encoding/json.
func AppendString(dst []byte, s string) []byte { return jsonline.AppendString(dst, s) }

// A Head is the beginning of a line of the log. Its slices may alias the line.
//
// Deprecated: Use [Record].
type Head struct {
	Time   []byte
	Level  Level
	Logger []byte
	Rest   int // offset of ,"msg":
}

// ScanHead reads the beginning of a line.
//
// Deprecated: Use [Parse].
func ScanHead(line []byte) (Head, bool) {
	h, ok := jsonline.ScanHead(line)
	return Head{h.Time, Level(h.Level), h.Logger, h.Rest}, ok
}

// A Tail is the end of a line of the log. Its slices may alias the line.
//
// Deprecated: Use [Record].
type Tail struct {
	App, Worker, Run []byte
	Seq              uint64
	Start            int // offset of ,"app":
}

// ScanTail reads the end of a line.
//
// Deprecated: Use [Parse].
func ScanTail(line []byte) (Tail, bool) {
	t, ok := jsonline.ScanTail(line)
	return Tail(t), ok
}

// A TextAppender formats lines as text.
//
// Deprecated: Use [AppendText].
type TextAppender struct{}

// Append is [AppendText].
func (*TextAppender) Append(dst, line []byte, o TextOptions) []byte { return AppendText(dst, line, o) }
