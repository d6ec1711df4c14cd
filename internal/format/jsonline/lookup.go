package jsonline

// Lookup returns the value of a key, nil if there is none. Where no key has the whole name, dots lead into objects:
// request.status is the status in request.
func Lookup(object []byte, name string) (value []byte) {
	for s := (Scanner{B: object}); ; {
		k, v, ok := s.Next()
		if !ok {
			return value
		}
		if k = Unescape(k); string(k) == name {
			return v
		}
		if value == nil && leadsInto(name, k, v) {
			value = Lookup(v, name[len(k)+1:])
		}
	}
}

func leadsInto(name string, key, value []byte) bool {
	return value[0] == '{' && len(name) > len(key) && name[len(key)] == '.' && name[:len(key)] == string(key)
}

// LookupAll sets values[i] to what [Lookup] returns for names[i], in one pass. It reports whether line is one JSON object.
func LookupAll(line []byte, names []string, values [][]byte) bool {
	clear(values)
	if string(line[:min(len(line), 2)]) != `{"` {
		return lookupRest(Scanner{B: line}, names, values)
	}
	// Keys without escapes and no spaces, as the collector writes, are read faster than by the Scanner.
	at := 0
	for n := 0; ; n++ {
		if at+2 >= len(line) || line[at+1] != '"' || n > 0 && line[at] != ',' {
			return lookupRest(Scanner{B: line, At: at, N: n}, names, values)
		}
		quote := PlainEnd(line, at+2)
		end, bad := quote+2, "not compact"
		if end < len(line) && line[quote] == '"' && line[quote+1] == ':' {
			if line[end] != '"' {
				end, bad = ScanValue(line, end, MaxDepth-1)
			} else if end, bad = PlainEnd(line, end+1)+1, ""; end > len(line) || line[end-1] != '"' {
				end, bad = scanString(line, quote+2)
			}
		}
		if bad != "" {
			return lookupRest(Scanner{B: line, At: at, N: n}, names, values)
		}
		for _, name := range names {
			if len(name) == quote-at-2 || line[quote+2] == '{' {
				assign(line[at+2:quote], line[quote+2:end], names, values)
				break
			}
		}
		at = end
	}
}

func lookupRest(s Scanner, names []string, values [][]byte) bool {
	for {
		k, v, ok := s.Next()
		if !ok {
			return s.Bad == "" && SkipSpace(s.B, s.At) == len(s.B)
		}
		assign(Unescape(k), v, names, values)
	}
}

func assign(key, value []byte, names []string, values [][]byte) {
	for i, name := range names {
		if string(key) == name {
			values[i] = value
		} else if values[i] == nil && leadsInto(name, key, value) {
			values[i] = Lookup(value, name[len(key)+1:])
		}
	}
}

// Walk calls visit for every field of an object and of the objects within it, with the name that [Lookup] takes. The name
// is built in prefix, and is valid during the call only.
func Walk(object, prefix []byte, visit func(name, value []byte)) {
	for k, v := range Fields(object) {
		name := append(prefix, Unescape(k)...)
		visit(name, v)
		if v[0] == '{' {
			Walk(v, append(name, '.'), visit)
		}
	}
}
