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
// The text of an object is its member err, error, message or msg, followed by that of its member cause.
func (r Record) Cause() string {
	if r.Error != "" {
		return cmp.Or(r.textOfErrorObject(), r.Error)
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

// textOfErrorObject returns the text of the object that Error was made from, or "". Error is then the object's JSON,
// or only its message, which may lack the causes.
func (r Record) textOfErrorObject() string {
	for _, key := range errorKeys {
		object := jsonline.Search(r.Line, key)
		if !isObject(object) {
			continue
		}
		if r.Error == string(object) || r.Error == stringAt(object, "message") {
			return errorText(r.Line, key)
		}
	}
	return ""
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
	// samber/oops has the whole chain in err, and m-mizutani/goerr nests it in cause.
	for _, member := range []string{"", ".err", ".error", ".message", ".msg"} {
		text := stringAt(object, key+member)
		if text == "" || text == "<nil>" {
			continue
		}
		if cause := errorText(object, key+".cause"); !strings.Contains(text, cause) {
			text += ": " + cause
		}
		return text
	}
	return ""
}

func stringAt(object []byte, key string) string {
	text, _ := Record{Line: object}.Str(key)
	return text
}

func isObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }
