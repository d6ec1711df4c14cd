package record

import (
	"bytes"
	"encoding/json"
)

// TextParts are the pieces of [AppendText] after time and level, escaped in the same way, for a display with its own
// layout.
type TextParts struct {
	Logger, Worker, Msg string
	Fields              []TextField
	Stack               string // on indented lines
}

// A TextField is one field of [TextParts].
type TextField struct {
	Text  string          // key=value, safe to show
	Key   string          // as logged
	Value json.RawMessage // may alias the line
}

// SplitText returns the parts of a line's text. For a line that is not a record only Msg is set, and marks it as such.
func SplitText(line []byte) (p TextParts) {
	line = bytes.TrimSuffix(line, []byte("\n"))
	v := view{level: Info}
	fields, ok := v.read(nil, line)
	if !ok {
		return TextParts{Msg: string(bytes.TrimSpace(appendNoRecord(nil, line)))}
	}
	if len(v.logger) > 0 {
		p.Logger = string(appendWord(nil, v.logger))
	}
	if len(v.worker) > 0 {
		p.Worker = string(appendWord(nil, v.worker))
	}
	p.Msg = string(v.appendMessage(nil, fields))
	fields = append(fields, field{[]byte("error"), v.err}, field{[]byte("caller"), v.caller})
	if v.foreign {
		fields = append(fields, field{[]byte("foreign"), []byte("true")})
	}
	for _, f := range append(fields, field{[]byte("original_length"), v.original}) {
		if f.value != nil {
			p.Fields = append(p.Fields, TextField{string(appendField(nil, f.key, f.value, &noColors)[1:]), string(f.key), f.value})
		}
	}
	if v.stack != nil {
		p.Stack = string(appendStack(nil, v.stack))
	}
	return p
}
