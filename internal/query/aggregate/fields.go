package aggregate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// A Field describes a key that occurs in the records.
type Field struct {
	Name     string            `json:"name"`     // dotted if nested
	Types    []string          `json:"types"`    // JSON type names, in order of first occurrence
	Count    uint64            `json:"count"`    // records that have it
	Examples []json.RawMessage `json:"examples"` // its first distinct values; a long one is truncated and given as a string
}

const (
	maxFields        = 10_000
	maxNameLength    = 1024
	maxExamples      = 3
	maxExampleLength = 60
)

// Fields lists the fields of the records that req selects, the most frequent first. The notes report what was left out.
func Fields(ctx context.Context, log *reader.Log, req reader.Request) (fields []Field, notes []string, err error) {
	fields = []Field{}
	index, prefix, unlisted := map[string]int{}, make([]byte, 0, maxNameLength), uint64(0)
	visit := func(name, value []byte) {
		i, known := index[string(name)]
		if !known {
			i = len(fields)
			if i == maxFields || len(name) > maxNameLength {
				unlisted++
				return
			}
			index[string(name)], fields = i, append(fields, Field{Name: string(name)})
		}
		fields[i].add(value)
	}
	req.Unordered = true
	var extended []byte
	err = log.Read(ctx, req, func(f reader.Result) error {
		if f.Notice != "" {
			notes = append(notes, f.Notice)
		}
		if x := req.Filter.Derived; x != nil && f.Line != nil {
			extended = x.Append(extended[:0], f.Line)
			f.Line = extended
		}
		jsonline.Walk(f.Line, prefix, visit)
		return nil
	})
	if unlisted > 0 {
		notes = append(notes, fmt.Sprintf(
			"the list is limited to %d fields with names of up to %d bytes; %s %s left out",
			maxFields, maxNameLength, text.FormatCount(unlisted), english.Plural(unlisted, "value of another was", "values of others were")))
	}
	slices.SortStableFunc(fields, func(a, b Field) int { return cmp.Compare(b.Count, a.Count) })
	return fields, notes, err
}

func (f *Field) add(value []byte) {
	f.Count++
	if kind := typeOf(value); !slices.Contains(f.Types, kind) {
		f.Types = append(f.Types, kind)
	}
	switch {
	case len(f.Examples) == maxExamples:
	case len(value) > maxExampleLength:
		if f.Examples == nil {
			f.Examples = append(f.Examples, jsonline.AppendString(nil, text.Clip(jsonline.Text(value), maxExampleLength)))
		}
	case !slices.ContainsFunc(f.Examples, func(e json.RawMessage) bool { return bytes.Equal(e, value) }):
		f.Examples = append(f.Examples, bytes.Clone(value))
	}
}

func typeOf(value []byte) string {
	switch value[0] {
	case '"':
		return "string"
	case 't', 'f':
		return "boolean"
	case '{':
		return "object"
	case '[':
		return "array"
	case 'n':
		return null
	}
	return "number"
}
