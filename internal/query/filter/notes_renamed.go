package filter

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// commonKeys are the keys that every record has. A logged field with such a name is stored with the prefix "fields.".
var commonKeys = []string{"time", "level", "logger", "msg", "app", "worker", "run", "seq"}

func renamedNote(key string) string {
	return fmt.Sprintf("%q is a reserved key, so the logged field was renamed; did you mean %q?", key, "fields."+key)
}

// Showing returns f marked with the fields that the result consists of. [Warnings] then reports if one of them hides a logged
// field.
func (f Filter) Showing(fields ...string) Filter {
	f.shown = slices.Concat(f.shown, fields)
	return f
}

// ambiguousKeys returns the common keys that a query uses. A comparison of time or level does not count, because its value
// shows which key is meant.
func (f Filter) ambiguousKeys() []string {
	used := append(slices.DeleteFunc(f.Expr.Fields(), func(key string) bool { return key == "time" || key == "level" }), f.shown...)
	return slices.DeleteFunc(slices.Clone(commonKeys), func(key string) bool {
		return !slices.Contains(used, key) || slices.Contains(used, "fields."+key)
	})
}

// A renameCheck looks for logged fields with the name of a common key, in a sample of the records that match.
type renameCheck struct {
	keys, found []string
	sampler
}

func (r *renameCheck) observe(line []byte) {
	if !bytes.Contains(line, []byte("fields.")) {
		return
	}
	for _, key := range r.keys {
		if !slices.Contains(r.found, key) && jsonline.Lookup(line, "fields."+key) != nil {
			r.found = append(r.found, key)
		}
	}
}
