package jsonline

// A Picker reads the same fields of one line after another, in one pass. The zero value only validates.
type Picker struct {
	// Values has, for each name, what [Lookup] would return for the last line.
	Values [][]byte

	names          []string
	inHead, inTail bool // a name stands there, so that part cannot be skipped
	tail           TailScanner
}

// NewPicker returns a Picker of some fields.
func NewPicker(names ...string) *Picker {
	p := &Picker{names: names, Values: make([][]byte, len(names))}
	for _, name := range names {
		p.inHead = p.inHead || name == "time" || name == "level" || name == "logger"
		p.inTail = p.inTail || name == "app" || name == "worker" || name == "run" || name == "seq"
	}
	return p
}

// Pick sets Values, and reports whether line is one JSON object. Of a tail that it skips it checks only the shape.
func (p *Picker) Pick(line []byte) bool {
	names, values := p.names, p.Values
	clear(values)
	at, n, stop := 0, 0, -1
	if head, ok := ScanHead(line); !ok {
		return lookupRest(Scanner{B: line}, names, values)
	} else if !p.inHead {
		at, n = head.Rest, 1
	}
	if !p.inTail && p.tail.Scan(line) {
		stop = p.tail.Start
	}
	// Keys without escapes and no spaces, as the collector writes, are read faster than by the Scanner.
	for ; at != stop; n++ {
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
	return true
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
