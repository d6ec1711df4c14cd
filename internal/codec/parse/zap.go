package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// zap's console format has tabs between its columns, its fields as JSON in the last, and frames without arguments:
//
//	2026-12-22T22:31:01.370Z	ERROR	load/load.go:94	insert failed	{"table": "orders", "rows": 7}
//	main.insert
//		/srv/load/load.go:94

// addZapFields adds the members of a line's last column as fields.
func addZapFields(dst *encode.Line, line []byte) {
	object := toValidUTF8(line[bytes.LastIndexByte(line, '\t')+1:])
	if !jsonline.ScanObject(object, func(_, _ []byte) {}) {
		return
	}
	dst.OpenLayer()
	jsonline.ScanObject(object, func(key, value []byte) {
		dst.Raw(unsafeString(jsonline.Unescape(key)), value)
	})
	dst.CloseLayer()
}

// isFunctionName recognizes a function name: "main.insert", "example.com/load.(*Store).Put.func1".
func isFunctionName(line []byte) bool {
	return bytes.IndexByte(line, '.') > 0 && !bytes.ContainsAny(line, " \t")
}
