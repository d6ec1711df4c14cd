package jsonline

// ScanObject calls visit for each top-level field of raw, its key raw and without quotes, its
// value raw. It reports whether raw is one JSON object with nothing but spaces around it; visit may
// have been called when it is not. Unlike [Valid] it takes a key twice, as other programs write.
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
