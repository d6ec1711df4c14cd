package record

import (
	"encoding/json"
	"iter"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Constants of the wire format and of logbraid's own records.
//
// Deprecated: Take the values from https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md
// and https://github.com/logbraid/logbraid/blob/main/docs/reference/records.md#own-records.
const (
	HeaderName = wire.HeaderName
	S2         = wire.S2
	RunLen     = wire.RunIDLen
	EndLen     = wire.MaxSeqEndLen
	TailRoom   = 512
	OwnLogger  = wire.OwnLogger
	MsgDropped = wire.MsgDropped
	MsgLost    = wire.MsgLost
)

// Deprecated: Use [Record.Get].
func (r Record) Field(key string) (json.RawMessage, bool) { return r.Get(key) }

// Fields yields the top-level keys of a line, with their JSON.
//
// Deprecated: Use [Parse] and [Record.Fields].
func Fields(line []byte) iter.Seq2[[]byte, []byte] { return jsonline.Fields(line) }

// Valid returns why a line is not one JSON object, or nil.
//
// Deprecated: Use [Parse].
func Valid(line []byte) error { return jsonline.Validate(line) }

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
	return Head{h.Time, Level(h.Level), h.Logger, h.RestOffset}, ok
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
	t, ok := jsonline.ScanTrailer(line)
	return Tail(t), ok
}

// Deprecated: Use [AppendText].
type TextAppender struct{}

// Append is [AppendText].
func (*TextAppender) Append(dst, line []byte, o TextOptions) []byte { return AppendText(dst, line, o) }

// A batch's header and its acknowledgement.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
type (
	Batch   = wire.Batch
	Ack     = wire.Ack
	AckKind = wire.AckKind
)

// The kinds of acknowledgement.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
const (
	AckCommitted = wire.AckCommitted
	AckWant      = wire.AckResend
	AckReject    = wire.AckReject
)

// AppendAck appends an acknowledgement.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func AppendAck(dst []byte, a Ack) []byte { return wire.AppendAck(dst, a) }

// ParseAck reads an acknowledgement.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func ParseAck(p []byte) (Ack, error) { return wire.ParseAck(p) }

// ParseBatch reads a batch's header.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func ParseBatch(header string) (Batch, error) { return wire.ParseBatch(header) }

// Checksum is the CRC-32C of a payload.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func Checksum(p []byte) uint32 { return wire.Checksum(p) }

// NewRun returns a random run id.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func NewRun() string { return wire.NewRunID() }

// AppendTail appends the end of a line, up to its seq.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func AppendTail(dst []byte, id Identity) []byte { return wire.AppendTrailer(dst, id) }

// AppendEnd appends seq and closes the line.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func AppendEnd(dst []byte, seq uint64) []byte { return wire.AppendSeqEnd(dst, seq) }

// LenEnd is how many bytes AppendEnd appends.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func LenEnd(seq uint64) int { return wire.SeqEndLen(seq) }

// Subject is where a worker publishes.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func Subject(prefix, app, worker string) string { return wire.Subject(prefix, app, worker) }

// ParseSubject reverses Subject.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func ParseSubject(prefix, subject string) (app, worker string, err error) {
	return wire.ParseSubject(prefix, subject)
}

// Token escapes a name for a subject.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func Token(s string) string { return wire.EscapeToken(s) }

// Untoken reverses Token.
//
// Deprecated: Implement https://github.com/logbraid/logbraid/blob/main/docs/reference/wire-format.md.
func Untoken(s string) (string, error) { return wire.UnescapeToken(s) }
