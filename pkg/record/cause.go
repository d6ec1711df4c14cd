package record

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Cause returns the text of the record's error: Error, or else the field err, as logr and many users of slog call it,
// or else the field error of a group, as after slog's WithGroup. Such a field is used if it is a string other than
// "<nil>", or an object with a message, as an error's LogValue method makes.
//
// The text of an object joins its members message, msg, err, error and cause. If Error is the JSON of an object
// with other strings too, it follows the text.
func (r Record) Cause() string {
	if r.Error != "" {
		return r.textOfError()
	}
	if !bytes.Contains(r.Line, []byte(`"err`)) && !bytes.Contains(r.Line, []byte(`"fields.error`)) {
		return ""
	}
	for _, key := range errorKeys {
		if text := errorText(r.Line, key); text != "" {
			return text
		}
	}
	return errorInGroups(r.Line)
}

// errorKeys are the keys under which an error is stored. A group named error becomes fields.error.
var errorKeys = [...]string{"error", "err", "fields.error"}

// textOfError returns Error, with the text of the object that it was made from, if any. Error is then the object's
// JSON, whose other members may tell failures apart, or only its message, which may lack the causes.
func (r Record) textOfError() string {
	for _, key := range errorKeys {
		object := jsonline.Search(r.Line, key)
		if !isObject(object) {
			continue
		}
		switch text := errorText(r.Line, key); {
		case text == "":
		case r.Error == string(object) && hasOtherText(object, text):
			return text + " " + r.Error
		case r.Error == string(object), r.Error == stringAt(object, "message"):
			return text
		}
	}
	return r.Error
}

// hasOtherText reports whether an object has a string that text lacks, at any depth. Each string in a list counts.
func hasOtherText(object []byte, text string) bool {
	for _, value := range jsonline.Fields(object) {
		switch {
		case value[0] == '"' && !strings.Contains(text, jsonline.Text(value)),
			value[0] == '[' && bytes.ContainsRune(value, '"'),
			isObject(value) && hasOtherText(value, text):
			return true
		}
	}
	return false
}

// errorInGroups returns the text of the first field error in the objects that an object contains, at any depth.
func errorInGroups(object []byte) string {
	for _, group := range jsonline.Fields(object) {
		if !isObject(group) {
			continue
		}
		if text := cmp.Or(errorText(group, "error"), errorInGroups(group)); text != "" {
			return text
		}
	}
	return ""
}

// errorText returns the text of the error that an object has under key, or "".
func errorText(object []byte, key string) string {
	text := errorString(object, key)
	for _, member := range []string{".message", ".msg", ".err", ".error"} {
		text = joinCauses(text, errorString(object, key+member))
	}
	if text == "" {
		return ""
	}
	return joinCauses(text, errorText(object, key+".cause"))
}

// joinCauses returns "outer: inner", or only one of them if it contains the other. samber/oops repeats its message in err.
func joinCauses(outer, inner string) string {
	switch {
	case strings.Contains(outer, inner):
		return outer
	case strings.Contains(inner, outer):
		return inner
	}
	return outer + ": " + inner
}

func errorString(object []byte, key string) string {
	if text := stringAt(object, key); text != "<nil>" {
		return text
	}
	return ""
}

func stringAt(object []byte, key string) string {
	text, _ := Record{Line: object}.Str(key)
	return text
}

func isObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }
