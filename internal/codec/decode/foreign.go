package decode

import (
	"bytes"
	"encoding/json"
	"io"
	"iter"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxRecordSize is the length at which a foreign record is truncated and marked.
const maxRecordSize = 256 << 10

// ForeignRecords yields the records of a message without the Logbraid header. Each ends where its identity would begin, and is
// valid until the next is yielded. at is the time for records without a timestamp.
//
//	JSON array of objects or strings    a record for each element
//	JSON objects, one after the other   a record for each; a damaged line among them is a record of text
//	anything else                       one record, so a stack trace stays together
func ForeignRecords(payload []byte, at time.Time) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		l := encode.GetLine()
		defer l.Free()
		parts := [][]byte{payload}
		_ = guard.Run(func() { parts = splitRecords(payload) }) // after a panic the message is one record
		for _, raw := range parts {
			parse.StartRecord(l, raw, parse.Defaults{Time: at, Level: record.Info, Foreign: true})
			if !yield(l.Finish(maxRecordSize)) {
				return
			}
		}
	}
}

func splitRecords(payload []byte) [][]byte {
	payload = bytes.TrimPrefix(payload, []byte("\ufeff"))
	text := bytes.TrimSpace(payload)
	parts, ok := splitObjectLines(text)
	if !ok {
		parts, ok = splitArray(text)
	}
	if !ok && bytes.IndexByte(text, '\n') >= 0 {
		parts, ok = splitObjects(text)
		if !ok {
			parts, ok = splitDamagedLines(text)
		}
	}
	if !ok {
		return [][]byte{payload}
	}
	return parts
}

// splitObjectLines splits the usual batch, one object on each of several lines, at a fraction of the cost of [splitObjects].
func splitObjectLines(text []byte) (parts [][]byte, ok bool) {
	for at := 0; at < len(text); {
		end, problem := jsonline.ScanValue(text, at, jsonline.MaxDepth)
		isObject := text[at] == '{' && problem == ""
		if !isObject || end < len(text) && text[end] != '\n' {
			return nil, false
		}
		parts, at = append(parts, text[at:end]), end+1
	}
	return parts, len(parts) > 1
}

// maskNonFinite replaces NaN and Infinity, which Python's json module writes but JSON lacks, with numbers of the same length. The
// result is only used to find value boundaries, so replacements inside strings are harmless.
func maskNonFinite(text []byte) []byte {
	for _, word := range []string{"NaN", "Infinity"} {
		if bytes.Contains(text, []byte(word)) {
			text = bytes.ReplaceAll(text, []byte(word), bytes.Repeat([]byte("1"), len(word)))
		}
	}
	return text
}

// nextValue reads the next value from d, which decodes maskNonFinite(text), and returns its original bytes in text.
func nextValue(d *json.Decoder, text []byte) ([]byte, error) {
	var value json.RawMessage
	if err := d.Decode(&value); err != nil {
		return nil, err
	}
	end := int(d.InputOffset())
	return text[end-len(value) : end], nil
}

// splitArray splits an array. An array with neither an object nor a string, such as [1,2,3], is a logged value and is not
// split.
func splitArray(text []byte) (parts [][]byte, ok bool) {
	if !bytes.HasPrefix(text, []byte("[")) {
		return nil, false
	}
	d := json.NewDecoder(bytes.NewReader(maskNonFinite(text)))
	_, _ = d.Token() // the bracket
	for d.More() {
		value, err := nextValue(d, text)
		if err != nil {
			return nil, false
		}
		ok = ok || value[0] == '{' || value[0] == '"'
		var s string
		if value[0] == '"' && json.Unmarshal(value, &s) == nil {
			value = []byte(s)
		}
		parts = append(parts, value)
	}
	_, err := d.Token()
	wholeText := err == nil && int(d.InputOffset()) == len(text)
	return parts, wholeText && (ok || len(parts) == 0)
}

// splitObjects splits a sequence of objects, each on one line or on several.
func splitObjects(text []byte) (parts [][]byte, ok bool) {
	d := json.NewDecoder(bytes.NewReader(maskNonFinite(text)))
	for {
		value, err := nextValue(d, text)
		if err != nil || value[0] != '{' {
			return parts, err == io.EOF
		}
		parts = append(parts, value)
	}
}

// splitDamagedLines splits JSON lines of which some are invalid. It reports whether the first line, or a majority, are objects.
func splitDamagedLines(text []byte) (parts [][]byte, ok bool) {
	valid := 0
	for line := range bytes.Lines(text) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if line[0] == '{' && json.Valid(maskNonFinite(line)) {
			ok = ok || len(parts) == 0
			valid++
		}
		parts = append(parts, line)
	}
	return parts, ok || 2*valid > len(parts)
}
