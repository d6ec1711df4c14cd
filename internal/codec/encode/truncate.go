package encode

import (
	"slices"
	"sort"
	"strconv"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Truncate appends line, which may end in a newline, truncated to at most max bytes.
//
// The longest values are cut first, down to a common length, and end in U+2026. A value that is not a string becomes a
// string with the beginning of its JSON. Fields that still do not fit are omitted, except reserved ones. "truncated":true is
// added, and "original_length", the line's length without its trailer. A line that is not a logbraid record becomes the msg of
// one. The result is deterministic.
//
// There is a floor: if max leaves fewer than 512 bytes for the body, the limit is 512 bytes plus the trailer. Every line can be
// truncated to that.
func Truncate(dst, line []byte, max int) []byte {
	if len(line) <= max || len(line) <= minBodyLen {
		return append(dst, line...)
	}
	if t, ok := jsonline.ScanTrailer(line); ok {
		trailer := line[t.Start:]
		return append(truncateBody(dst, line[:t.Start], max-len(trailer), 0), trailer...)
	}
	text, trailer := line, "}"
	if n := len(line) - 1; line[n] == '\n' {
		text, trailer = line[:n], "}\n"
	}
	body := jsonline.AppendQuoted([]byte(`{"msg":`), text)
	return append(truncateBody(dst, body, max-len(trailer), 0), trailer...)
}

const (
	// minBodyLen is the shortest length to which a body is truncated. All reserved keys fit, with minValueLen bytes each.
	minBodyLen = 512
	// minValueLen is the length below which a value is not cut. A timestamp fits.
	minValueLen = len(`"2006-01-02T15:04:05.999999999Z"`)
)

// truncateBody appends body, truncated to limit bytes or minBodyLen, whichever is greater. The body has already lost
// clippedLen bytes.
func truncateBody(dst, body []byte, limit, clippedLen int) []byte {
	limit = max(limit, minBodyLen)
	if len(body) <= limit {
		return append(dst, body...)
	}
	type field struct{ key, value []byte }
	var fields []field
	size := func(f field, maxLen int) int { return len(f.key) + len(`"":,`) + min(len(f.value), maxLen) }

	// Reserved fields are always kept, so count them first. User fields get the remaining room.
	original := strconv.Itoa(len(body) + clippedLen)
	room := limit - len(`{"truncated":true,"original_length":`) - len("18446744073709551615")
	var reserved []string
	for k, v := range jsonline.Fields(body) { // stops at the missing closing brace
		switch key := string(jsonline.Unescape(k)); {
		case key == "original_length" && len(v) < 20 && v[0] != '"': // already truncated
			original = string(v)
		case jsonline.IsReservedKey(key) && !slices.Contains(reserved, key):
			reserved = append(reserved, key)
			room -= size(field{[]byte(key), v}, minValueLen)
		}
	}
	for k, v := range jsonline.Fields(body) {
		f := field{k, v}
		key := string(jsonline.Unescape(k))
		if i := slices.Index(reserved, key); i >= 0 {
			reserved = slices.Delete(reserved, i, i+1)
			f.key = []byte(key) // without escapes
		} else if n := size(f, minValueLen); jsonline.IsReservedKey(key) || n > room {
			continue
		} else {
			room -= n
		}
		if key != "truncated" && key != "original_length" {
			fields = append(fields, f)
		}
	}
	// Find the greatest common value length with which the fields fit.
	length := minValueLen - 1 + sort.Search(limit, func(more int) bool {
		n := 0
		for _, f := range fields {
			n += size(f, minValueLen+more) - size(f, minValueLen)
		}
		return n > room
	})
	dst = append(dst, '{')
	for _, f := range fields {
		dst = append(append(append(dst, '"'), f.key...), '"', ':')
		dst = append(appendTruncated(dst, f.value, length), ',')
	}
	return append(append(dst, `"truncated":true,"original_length":`...), original...)
}

// appendTruncated appends a value. One that is longer than length becomes a string of at most length bytes.
func appendTruncated(dst, value []byte, length int) []byte {
	if len(value) <= length {
		return append(dst, value...)
	}
	if value[0] != '"' {
		value = jsonline.AppendQuoted(nil, value[:length])
	}
	end := 1
	for next := end; next <= length-len(`…"`); { // never split an escape or a character
		end = next
		if value[next] == '\\' {
			next += jsonline.EscapeLen(value, next)
		} else {
			_, n := utf8.DecodeRune(value[next:])
			next += n
		}
	}
	return append(append(dst, value[:end]...), `…"`...)
}
