package encode

import (
	"encoding/json"
	"reflect"
	"slices"
)

var rawJSONType = reflect.TypeFor[json.RawMessage]()

// printsRawJSON reports whether text, the result of v's String method, is only the content of a json.RawMessage that v is or
// embeds. Such a value is stored as JSON, so that rules and queries see its keys. A String method of the program's own may mask.
func (w *valueWriter) printsRawJSON(v reflect.Value, text string) bool {
	v = reflect.Indirect(v)
	if !v.IsValid() {
		return false
	}
	if info := w.infoOf(v.Type()); info.rawJSONIndex != nil && info.byPointer.marshals {
		embedded, _ := v.FieldByIndexErr(info.rawJSONIndex)
		v = reflect.Indirect(embedded)
	}
	if !v.IsValid() || v.Type() != rawJSONType {
		return false
	}
	raw, _ := json.RawMessage(v.Bytes()).MarshalJSON()
	return text == string(raw)
}

// embeddedRawJSON returns the index of the json.RawMessage that the struct t embeds at any depth, or nil.
func embeddedRawJSON(t reflect.Type) []int {
	fields := reflect.VisibleFields(t)
	i := slices.IndexFunc(fields, func(f reflect.StructField) bool { return f.Anonymous && indirectType(f.Type) == rawJSONType })
	if i < 0 {
		return nil
	}
	return fields[i].Index
}
