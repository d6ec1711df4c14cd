package parse

import (
	"bytes"
	"net/netip"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// An accessLogEntry is a line of an access log in a file.
type accessLogEntry struct {
	httpRequest
	client    []byte
	malformed bool // the client sent no request line, as in "-" 400: there is no method or path
}

func readAccessLogEntry(line []byte) (r accessLogEntry, ok bool) {
	before, text, found := cutAtQuote(line)
	if !found || !precedesRequest(before) {
		return r, false
	}
	r.client = clientOf(withoutLeadingControls(before))
	r.httpRequest, ok = readHTTPRequest(line)
	if ok {
		return r, true
	}
	_, after, _ := bytes.Cut(bytes.ReplaceAll(text, []byte(`\"`), nil), []byte(`" `))
	status, after, _ := bytes.Cut(after, []byte(" "))
	size, _, _ := bytes.Cut(after, []byte(" "))
	r.malformed = true
	r.status, ok = parseUint(status)
	r.size = -1
	if n, isNumber := parseUint(size); isNumber {
		r.size = n
	}
	hasStatus := ok && len(status) == 3
	hasSize := r.size >= 0 || string(size) == "-"
	return r, hasStatus && hasSize && r.client != nil
}

// bracketsBeforeRequest returns the last brackets before a line's request, where an access log has its time, or nil.
func bracketsBeforeRequest(line []byte) []byte {
	before, _, _ := cutAtQuote(line)
	if i := bytes.LastIndexByte(before, '['); i >= 0 {
		return before[i:]
	}
	return nil
}

// clientOf returns the client in what precedes the request, or nil:
//
//	10.0.0.7 - bob [22/Dec/2026:22:34:05 +0100]
//	INFO:     10.0.0.7:5000 -
func clientOf(before []byte) []byte {
	if rest, ok := bytes.CutSuffix(before, []byte(" -")); ok {
		_, address := cutLastWord(rest)
		return asAddress(address[:max(0, bytes.LastIndexByte(address, ':'))])
	}
	before = before[:bytes.LastIndexByte(before, '[')+1]                           // LastIndex is slow
	rest, _ := cutLastWord(before[:max(0, bytes.LastIndex(before, []byte(" [")))]) // the user
	rest, ident := cutLastWord(rest)
	_, host := cutLastWord(rest)
	if address := asAddress(host); address != nil {
		return address
	}
	if string(ident) == "-" && isClientName(host) {
		return host
	}
	return asAddress(host[bytes.LastIndexByte(host, ':')+1:]) // INFO:werkzeug:10.0.0.7
}

// isClientName reports whether word can be a client's host name. A word in capitals is taken for a level.
func isClientName(word []byte) bool {
	return len(word) > 1 && nameLen(word) == len(word) && !isUpper(word)
}

func cutLastWord(b []byte) (before, word []byte) {
	i := bytes.LastIndexByte(b, ' ')
	return b[:max(0, i)], b[i+1:]
}

// asAddress returns b if it is an IP address, or else nil.
func asAddress(b []byte) []byte {
	if _, err := netip.ParseAddr(unsafeString(b)); err != nil {
		return nil
	}
	return b
}

// addExtraFields adds the fields that head.addFields does not.
func (e accessLogEntry) addExtraFields(dst *encode.Line) {
	if e.malformed {
		dst.Int("status", int64(e.status))
		if e.size >= 0 {
			dst.Int("size", int64(e.size))
		}
	}
	if e.client != nil {
		dst.Str("client", unsafeString(toValidUTF8(e.client)))
	}
}

// An httpRequest holds the fields of an access log line. The Common Log Format and its variants share this part:
//
//	"GET /orders?page=2 HTTP/1.1" 200 2326
type httpRequest struct {
	method, path []byte
	status, size int // size is -1 if the line has none
}

func readHTTPRequest(line []byte) (r httpRequest, ok bool) {
	before, text, _ := cutAtQuote(line)
	text, after, found := bytes.Cut(text, []byte(" HTTP/"))
	if !found || !precedesRequest(before) || bytes.Contains(before, []byte(" HTTP/")) {
		return r, false
	}
	_, after, _ = bytes.Cut(after, []byte(`" `))
	r.method, text, _ = bytes.Cut(text, []byte(" "))
	r.path, _, _ = bytes.Cut(text, []byte("?"))
	status, after, _ := bytes.Cut(after, []byte(" "))
	size, _, _ := bytes.Cut(after, []byte(" "))
	r.size, ok = parseUint(size)
	if !ok {
		r.size = -1
	}
	r.status, ok = parseUint(status)
	hasStatus := ok && len(status) == 3
	return r, hasStatus && isUpper(r.method)
}

// cutAtQuote cuts a line at its first space that a quote follows. It looks for a quote first, which is faster than passing every space.
func cutAtQuote(line []byte) (before, after []byte, found bool) {
	quote := bytes.IndexByte(line, '"')
	if quote < 0 {
		return line, nil, false
	}
	from := max(0, quote-1)
	before, after, found = bytes.Cut(line[from:], []byte(` "`))
	return line[:from+len(before)], after, found
}

// precedesRequest reports whether text ends like the part of an access log line before the quoted request.
func precedesRequest(text []byte) bool { return hasSuffix(text, "]") || hasSuffix(text, " -") }

func (r httpRequest) addFields(dst *encode.Line) {
	dst.Str("method", unsafeString(r.method))
	dst.Str("path", unsafeString(toValidUTF8(r.path)))
	dst.Int("status", int64(r.status))
	if r.size >= 0 {
		dst.Int("size", int64(r.size))
	}
}
