package parse

import (
	"bytes"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A callSite is what a member of a JSON line says about the caller.
type callSite struct {
	file       []byte // nil if the member names no caller
	line       int
	staysField bool // the member has more than the record's caller can hold
}

// takeCaller takes "load/load.go:88", slog's object, or Python's path with its lineno. It reports whether the record now holds
// all of v. Otherwise v also stays a field.
func (o *object) takeCaller(key string, v []byte) bool {
	var site callSite
	if key == "source" {
		site = readSourceObject(v)
	} else if o.file == nil { // a member that stays a field is still the caller
		site = readCallerPath(key, v)
	}
	if site.file == nil {
		return false
	}
	o.file, o.line = site.file, site.line
	if key == "pathname" || key == "filename" {
		i := keyIndex([]byte("lineno"))
		o.line, o.used[i] = parseUint(o.values[i])
	}
	return !site.staysField
}

// readCallerPath reads a string. Under any key but "caller" it must name a source file.
func readCallerPath(key string, v []byte) callSite {
	if v[0] != '"' {
		return callSite{}
	}
	file := jsonline.Unquote(v)
	switch {
	case key == "caller":
		return callSite{file: file, staysField: CallerStaysField(unsafeString(file))}
	case isSourceFile(key, file):
		return callSite{file: file}
	}
	return callSite{}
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

// readSourceObject reads an object with file and line. It stays a field unless it is slog's, and has no other members.
func readSourceObject(v []byte) callSite {
	file, line := member(v, "file"), member(v, "line")
	if file == nil || line == nil {
		return callSite{}
	}
	number, isSlog := parseUint(line)
	jsonline.ScanObject(v, func(key, _ []byte) {
		isSlog = isSlog && slices.Contains([]string{"function", "file", "line"}, string(key))
	})
	return callSite{file: file, line: number, staysField: !isSlog || !isSourceFile("source", file)}
}
