package encode

import (
	"slices"
	"sort"
	"strconv"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Truncate appends line, with or without its newline, cut so that it takes at most max bytes.
//
// The longest values are cut first, down to a common length, and end in U+2026; one that is not a
// string becomes the beginning of its JSON, as a string. Fields for which there is still no room are
// left out, but none of ours is. "truncated":true and "original_length" are added: the bytes that the
// line had without its tail. What is no line of ours becomes the msg of one. The same line and max
// always give the same result.
//
// There is a floor: a max that leaves fewer than 512 bytes beside the tail is taken as 512 bytes and the
// tail. Into that every line can be cut.
func Truncate(dst, line []byte, max int) []byte {
	if len(line) <= max || len(line) <= minBody {
		return append(dst, line...)
	}
	if t, ok := jsonline.ScanTail(line); ok {
		tail := line[t.Start:]
		return append(cutBody(dst, line[:t.Start], max-len(tail)), tail...)
	}
	text, tail := line, "}"
	if n := len(line) - 1; line[n] == '\n' {
		text, tail = line[:n], "}\n"
	}
	body := jsonline.AppendQuoted([]byte(`{"msg":`), text)
	return append(cutBody(dst, body, max-len(tail)), tail...)
}

const (
	// minBody is the shortest body that a record is cut to. All keys of ours fit into it, with minValue each.
	minBody = 512
	// minValue is the length below which a value is not cut. A time fits into it.
	minValue = len(`"2006-01-02T15:04:05.999999999Z"`)
)

// cutBody appends body, cut to limit bytes, at least minBody.
func cutBody(dst, body []byte, limit int) []byte {
	if limit = max(limit, minBody); len(body) <= limit {
		return append(dst, body...)
	}
	type field struct{ key, value []byte }
	var fields []field
	size := func(f field, most int) int { return len(f.key) + len(`"":,`) + min(len(f.value), most) }

	// Ours first: they are kept, the user's take what is left.
	original := strconv.Itoa(len(body))
	room := limit - len(`{"truncated":true,"original_length":`) - len("18446744073709551615")
	var ours []string
	for k, v := range jsonline.Fields(body) { // up to where the closing brace is missing
		switch key := string(jsonline.Unescape(k)); {
		case key == "original_length" && len(v) < 20 && v[0] != '"': // cut before
			original = string(v)
		case jsonline.Reserved(key) && !slices.Contains(ours, key):
			ours = append(ours, key)
			room -= size(field{[]byte(key), v}, minValue)
		}
	}
	for k, v := range jsonline.Fields(body) {
		f := field{k, v}
		key := string(jsonline.Unescape(k))
		if i := slices.Index(ours, key); i >= 0 {
			ours = slices.Delete(ours, i, i+1)
			f.key = []byte(key) // without escapes
		} else if n := size(f, minValue); jsonline.Reserved(key) || n > room {
			continue
		} else {
			room -= n
		}
		if key != "truncated" && key != "original_length" {
			fields = append(fields, f)
		}
	}
	// The greatest common length with which they fit.
	length := minValue - 1 + sort.Search(limit, func(more int) bool {
		n := 0
		for _, f := range fields {
			n += size(f, minValue+more) - size(f, minValue)
		}
		return n > room
	})
	dst = append(dst, '{')
	for _, f := range fields {
		dst = append(append(append(dst, '"'), f.key...), '"', ':')
		dst = append(appendCut(dst, f.value, length), ',')
	}
	return append(append(dst, `"truncated":true,"original_length":`...), original...)
}

// appendCut appends a value; one that is longer than length as a string of at most length bytes.
func appendCut(dst, value []byte, length int) []byte {
	if len(value) <= length {
		return append(dst, value...)
	}
	if value[0] != '"' {
		value = jsonline.AppendQuoted(nil, value[:length])
	}
	end := 1
	for next := end; next <= length-len(`…"`); { // an escape, or a character, is not cut in two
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
