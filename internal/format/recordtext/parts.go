package recordtext

import (
	"bytes"
	"encoding/json"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Parts are the pieces of [Append] after time and level, escaped in the same way, for a display with its own
// layout.
type Parts struct {
	Logger, Worker, Msg string
	Fields              []Field
	Stack               string // on indented lines
}

// A Field is one field of [Parts].
type Field struct {
	Text  string          // key=value, safe to show
	Key   string          // as logged
	Value json.RawMessage // may alias the line
}

// Split returns the parts of a line's text. For a line that is not a record only Msg is set, and marks it as such.
func Split(line []byte) (p Parts) {
	line = bytes.TrimSuffix(line, []byte("\n"))
	v := recordView{level: jsonline.LevelInfo}
	fields, ok := v.parse(nil, line)
	if !ok {
		return Parts{Msg: string(bytes.TrimSpace(appendInvalidLine(nil, line)))}
	}
	if len(v.logger) > 0 {
		p.Logger = string(appendMaybeQuoted(nil, v.logger))
	}
	if len(v.worker) > 0 {
		p.Worker = string(appendMaybeQuoted(nil, v.worker))
	}
	p.Msg = string(v.appendMessage(nil, fields))
	fields = append(fields, field{[]byte("error"), v.err}, field{[]byte("caller"), v.caller})
	if v.foreign {
		fields = append(fields, field{[]byte("foreign"), []byte("true")})
	}
	for _, f := range append(fields, field{[]byte("original_length"), v.originalLength}) {
		if f.value != nil {
			p.Fields = append(p.Fields, Field{string(appendField(nil, f.key, f.value, &noColors)[1:]), string(f.key), f.value})
		}
	}
	if v.stack != nil {
		p.Stack = string(appendStack(nil, v.stack))
	}
	return p
}
