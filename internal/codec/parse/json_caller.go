package parse

import (
	"bytes"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// takeCaller takes "load/load.go:88", slog's object, or Python's path with its lineno.
func (o *object) takeCaller(key string, v []byte) bool {
	switch {
	case key == "source":
		return o.takeSource(v)
	case v[0] != '"', o.file != nil: // a source that stays a field is still the caller
		return false
	case key != "caller" && !isSourceFile(key, jsonline.Unquote(v)):
		return false
	case key == "pathname" || key == "filename":
		i := keyIndex([]byte("lineno"))
		o.line, o.used[i] = parseUint(o.values[i])
	}
	o.file = jsonline.Unquote(v)
	return key != "caller" || !CallerStaysField(unsafeString(o.file))
}

// isSourceFile reports whether the path under a key names code. Programs use the same keys for their data files, and a
// caller keeps only the end of its path.
func isSourceFile(key string, file []byte) bool {
	name := file[bytes.LastIndexAny(file, `/\`)+1:]
	if _, line, ok := bytes.CutLast(name, []byte(":")); ok {
		_, hasLine := parseUint(line)
		return hasLine
	}
	switch path.Ext(unsafeString(name)) {
	case ".go", ".py", ".pyc", ".pyw", ".pyx":
		return true
	case "": // a script, or <stdin>. Python has the directory only in pathname.
		return key == "pathname" || len(name) == len(file)
	}
	return false
}

// takeSource takes an object with file and line. It reports whether the object is slog's, and has no other members.
func (o *object) takeSource(v []byte) (isSlog bool) {
	file, line := member(v, "file"), member(v, "line")
	if file == nil || line == nil {
		return false
	}
	o.file = file
	o.line, isSlog = parseUint(line)
	jsonline.ScanObject(v, func(key, _ []byte) {
		isSlog = isSlog && slices.Contains([]string{"function", "file", "line"}, string(key))
	})
	return isSlog && isSourceFile("source", file)
}
