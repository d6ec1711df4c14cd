package jsonline

// MaxValueDepth is the maximum nesting depth of a value. Together with the encoder's maxGroups and the record's own braces
// it stays below MaxDepth, so that every encoded line is Valid.
const MaxValueDepth = 100

// AppendRaw appends JSON from an external source, without the whitespace between tokens and with display control characters
// escaped. Invalid or too deeply nested JSON is appended as a string.
func AppendRaw(dst, raw []byte) []byte { return AppendRawDepth(dst, raw, MaxValueDepth) }

func AppendRawDepth(dst, raw []byte, depth int) []byte {
	i := SkipSpace(raw, 0)
	end, bad := ScanValue(raw, i, depth)
	if bad != "" || SkipSpace(raw, end) != len(raw) {
		return AppendQuoted(dst, raw)
	}
	return AppendCompact(dst, raw[i:end])
}

// AppendCompact appends raw, which must be valid JSON, without whitespace. Its strings are re-encoded as by AppendString.
func AppendCompact(dst, raw []byte) []byte {
	for i := 0; i < len(raw); {
		switch c := raw[i]; c {
		case ' ', '\t', '\r', '\n':
			i++
		case '"':
			end, _ := scanString(raw, i)
			dst = AppendQuoted(dst, Unescape(raw[i+1:end-1]))
			i = end
		default:
			dst = append(dst, c)
			i++
		}
	}
	return dst
}
