package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// A request holds the fields of an access log line. The Common Log Format and its variants share this part:
//
//	"GET /orders?page=2 HTTP/1.1" 200 2326
type request struct {
	method, path []byte
	status, size int // size is -1 if the line has none
}

func readRequest(line []byte) (r request, ok bool) {
	at := bytes.Index(line, []byte(" HTTP/"))
	if at < 0 {
		return r, false
	}
	before, text, _ := bytes.Cut(line[:at], []byte(` "`))
	_, after, _ := bytes.Cut(line[at:], []byte(`" `))
	r.method, text, _ = bytes.Cut(text, []byte(" "))
	r.path, _, _ = bytes.Cut(text, []byte("?"))
	status, after, _ := bytes.Cut(after, []byte(" "))
	size, _, _ := bytes.Cut(after, []byte(" "))
	r.size, ok = wholeNumber(size)
	if !ok {
		r.size = -1
	}
	r.status, ok = wholeNumber(status)
	hasStatus := ok && len(status) == 3
	return r, hasStatus && isUpper(r.method) && precedesRequest(before)
}

// precedesRequest reports whether text ends like the part of an access log line before the quoted request.
func precedesRequest(text []byte) bool { return hasSuffix(text, "]") || hasSuffix(text, " -") }

func (r request) addFields(dst *encode.Line) {
	dst.Str("method", textOf(r.method))
	dst.Str("path", textOf(validText(r.path)))
	dst.Int("status", int64(r.status))
	if r.size >= 0 {
		dst.Int("size", int64(r.size))
	}
}
