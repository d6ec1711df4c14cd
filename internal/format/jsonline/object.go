package jsonline

// ScanObject calls visit with the raw key, without quotes, and the raw value of each top-level field of raw. It reports
// whether raw is one JSON object with only whitespace around it; visit may have been called even if not. Unlike [Valid] it
// accepts duplicate keys, which other programs write.
func ScanObject(raw []byte, visit func(key, value []byte)) bool {
	s := Scanner{B: raw}
	for {
		k, v, ok := s.Next()
		if !ok {
			return s.Bad == "" && SkipSpace(raw, s.At) == len(raw)
		}
		visit(k, v)
	}
}
