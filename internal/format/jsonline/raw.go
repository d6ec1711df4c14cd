package jsonline

// MaxValueDepth is how deep a value may be nested. With maxGroups and the record's own braces it
// stays below MaxDepth, so that whatever a Line makes is Valid.
const MaxValueDepth = 100

// AppendRaw appends JSON that came from elsewhere: without the spaces between its tokens, with
// what acts on a screen escaped. What is not valid JSON, or too deep, becomes a string.
func AppendRaw(dst, raw []byte) []byte { return AppendRawDepth(dst, raw, MaxValueDepth) }

func AppendRawDepth(dst, raw []byte, depth int) []byte {
	i := SkipSpace(raw, 0)
	end, bad := ScanValue(raw, i, depth)
	if bad != "" || SkipSpace(raw, end) != len(raw) {
		return AppendQuoted(dst, raw)
	}
	return AppendCompact(dst, raw[i:end])
}

// AppendCompact appends raw, which must be valid JSON, without spaces, its strings as AppendString
// writes them.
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
