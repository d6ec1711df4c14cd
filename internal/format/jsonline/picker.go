package jsonline

import "encoding/binary"

// A Picker extracts the same fields from consecutive lines, in one pass per line. The zero value only validates.
type Picker struct {
	// Values has, for each name, what [Lookup] would return for the last line.
	Values [][]byte

	names                   []string
	needsHead, needsTrailer bool // a wanted name is in that part, so it cannot be skipped
	trailer                 TrailerScanner
	keys                    [32]cachedKey // indexed by position in the line
	head                    Head          // of the last line
	reachedTrailer          bool          // the fast path read the last line up to its trailer

	copiesMembers bool   // for a Projector
	members       []byte // the fast path appends each ,"key":value that a name may need
}

// NewPicker returns a Picker for the named fields.
func NewPicker(names ...string) *Picker {
	const padding = 3 // slice headers, at least a cache line: Values changes with each line, so this prevents false sharing
	p := &Picker{names: names, Values: make([][]byte, len(names)+2*padding)[padding:][:len(names)]}
	for _, name := range names {
		switch name {
		case "time", "level", "logger":
			p.needsHead = true
		case "app", "worker", "run", "seq":
			p.needsTrailer = true
		}
	}
	return p
}

// NewBodyPicker returns a Picker that skips the head and the trailer whatever the names are. The caller gets those from
// [Picker.Ends].
func NewBodyPicker(names ...string) *Picker {
	p := NewPicker(names...)
	p.needsHead, p.needsTrailer = false, false
	return p
}

// Ends returns the head and the trailer that the last Pick skipped, until the next one. It reports true only for a line
// in the collector's layout that is valid JSON throughout.
func (p *Picker) Ends() (*Head, *Trailer, bool) {
	return &p.head, &p.trailer.Trailer, p.reachedTrailer && p.trailer.isValid()
}

// Pick sets Values, and reports whether line is one JSON object. If it skips the trailer, it checks only the trailer's shape.
func (p *Picker) Pick(line []byte) bool {
	names, values := p.names, p.Values
	clear(values)
	at, n, stop := 0, 0, -1
	head, ok := ScanHead(line)
	p.head, p.reachedTrailer = head, false
	if !ok {
		return lookupRest(Scanner{Data: line}, names, values)
	} else if !p.needsHead {
		at, n = head.RestOffset, 1
	}
	if !p.needsTrailer && p.trailer.Scan(line) {
		stop = p.trailer.Start
	}
	// Fast path for the collector's layout: keys without escapes, and no spaces. Anything else falls back to the Scanner.
	for ; at != stop; n++ {
		k := &p.keys[n%len(p.keys)]
		if !k.matchesAt(line, at) && !k.load(line, at, names) || (line[at] == ',') != (n > 0) {
			return lookupRest(Scanner{Data: line, Offset: at, Count: n}, names, values)
		}
		begin := at + k.size
		end, errText := begin, ""
		if c := line[begin]; c == '"' {
			end = PlainEnd(line, begin+1) + 1
			if end > len(line) || line[end-1] != '"' {
				end, _, errText = scanString(line, begin)
			}
		} else if c <= '9' {
			end, errText = ScanNumber(line, begin)
		} else {
			end, errText = ScanValue(line, begin, MaxDepth-1)
		}
		switch {
		case errText != "":
			return lookupRest(Scanner{Data: line, Offset: at, Count: n}, names, values)
		case k.valueIndex >= 0:
			values[k.valueIndex] = line[begin:end]
		case k.valueIndex == matchesSeveral:
			storeIfWanted(line[at+2:begin-2], line[begin:end], names, values)
		}
		if p.copiesMembers && k.valueIndex != matchesNone {
			p.members = append(p.members, line[at:end]...)
		}
		at = end
	}
	p.reachedTrailer = true
	return true
}

// A cachedKey caches the key at one position of the previous line. Most lines have the same keys.
type cachedKey struct {
	text, mask [2]uint64 // the bytes ,"key": if there are at most 16
	size       int
	valueIndex int // its index in Values, matchesNone or matchesSeveral
}

const (
	matchesNone    = -1
	matchesSeveral = -2 // more than one name may need it, or a name selects a field inside its value
)

// matchesAt reports whether the key is at line[at], with at least one byte after it.
func (k *cachedKey) matchesAt(line []byte, at int) bool {
	if len(line)-at <= 16 || uint(k.size-1) >= 16 {
		return false
	}
	b := line[at : at+16]
	return binary.LittleEndian.Uint64(b)&k.mask[0] == k.text[0] && binary.LittleEndian.Uint64(b[8:])&k.mask[1] == k.text[1]
}

// load sets k to the key at line[at]. It returns false if that key is not plain, or nothing follows it.
func (k *cachedKey) load(line []byte, at int, names []string) bool {
	if at+2 >= len(line) || line[at+1] != '"' {
		return false
	}
	quote := PlainEnd(line, at+2)
	if quote+2 >= len(line) || line[quote] != '"' || line[quote+1] != ':' {
		return false
	}
	key := line[at+2 : quote]
	k.size, k.valueIndex = quote+2-at, matchesNone
	for i, name := range names {
		if string(key) == name && k.valueIndex == matchesNone {
			k.valueIndex = i
		} else if len(name) >= len(key) && name[:len(key)] == string(key) {
			k.valueIndex = matchesSeveral
		}
	}
	if len(line)-at < 16 {
		k.text, k.mask = [2]uint64{1}, [2]uint64{} // nothing matches
		return true
	}
	k.mask = [2]uint64{1<<(8*k.size) - 1, 1<<(8*max(0, k.size-8)) - 1}
	k.text = [2]uint64{binary.LittleEndian.Uint64(line[at:]) & k.mask[0], binary.LittleEndian.Uint64(line[at+8:]) & k.mask[1]}
	return true
}

func lookupRest(s Scanner, names []string, values [][]byte) bool {
	for {
		k, v, ok := s.Next()
		if !ok {
			return s.IsWhole()
		}
		storeIfWanted(Unescape(k), v, names, values)
	}
}

func storeIfWanted(key, value []byte, names []string, values [][]byte) {
	for i, name := range names {
		if string(key) == name {
			values[i] = value
		} else if values[i] == nil && isParentField(name, key, value) {
			values[i] = Lookup(value, name[len(key)+1:])
		}
	}
}
