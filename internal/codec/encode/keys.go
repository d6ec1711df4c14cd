package encode

import (
	"slices"
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// keys are what is taken in a record and in its open groups, so that no key comes twice in one object.
// A handful is compared one by one. A record with more than indexFrom gets an index, so that one of
// 30,000 fields costs what 30,000 fields cost.
type keys struct {
	names  []string // of the open groups, outermost first; the innermost's stand last
	groups []group
	index  map[place]int // how often a key was given; empty while there are few
}

// A group is an open object.
type group struct {
	start int // of its key, in the line
	base  int // of its own keys, in names
}

type place struct {
	depth int
	key   string
}

const indexFrom = 24

func (k *keys) reset() {
	k.names, k.groups = append(k.names[:0], "error"), k.groups[:0] // the error has a place of its own
	if len(k.index) > 0 {
		clear(k.index)
	}
}

// unique takes a key for the innermost group, and returns it, or key#2, key#3... where it is taken.
func (k *keys) unique(key string) string {
	if !utf8.ValidString(key) {
		key = string([]rune(key)) // as it will stand there
	}
	name := key
	for again := 2; k.taken(name); again++ {
		if len(k.index) > 0 {
			at := place{len(k.groups), key}
			k.index[at]++
			again = k.index[at]
		}
		name = key + "#" + strconv.Itoa(again)
	}
	k.take(name, len(k.groups))
	return name
}

func (k *keys) taken(name string) bool {
	if len(k.index) > 0 {
		return k.index[place{len(k.groups), name}] > 0
	}
	base := 0
	if n := len(k.groups); n > 0 {
		base = k.groups[n-1].base
	}
	return slices.Contains(k.names[base:], name)
}

func (k *keys) take(name string, depth int) {
	k.names = append(k.names, name)
	if len(k.index) > 0 {
		k.index[place{depth, name}] = 1
	} else if len(k.names) > indexFrom {
		k.buildIndex()
	}
}

func (k *keys) buildIndex() {
	if k.index == nil {
		k.index = make(map[place]int, 4*indexFrom)
	}
	depth := 0
	for i, name := range k.names {
		for depth < len(k.groups) && i >= k.groups[depth].base {
			depth++
		}
		k.index[place{depth, name}] = 1
	}
}

// open begins a group, whose key was taken last and begins at start.
func (k *keys) open(start int) {
	k.groups = append(k.groups, group{start: start, base: len(k.names)})
}

// close ends the innermost group, forgets its keys, and its own if it was empty. It returns where that began.
func (k *keys) close(empty bool) (start int) {
	n := len(k.groups)
	g := k.groups[n-1]
	k.forget(g.base, n)
	k.groups = k.groups[:n-1]
	if empty {
		k.forget(g.base-1, n-1)
	}
	return g.start
}

func (k *keys) forget(base, depth int) {
	if len(k.index) > 0 {
		for _, name := range k.names[base:] {
			delete(k.index, place{depth, name})
		}
	}
	k.names = k.names[:base]
}

// uniqueKeys renames repeated keys in the valid, compact JSON value b[at:].
func uniqueKeys(b []byte, at int) []byte {
	if b[at] != '{' && b[at] != '[' {
		return b
	}
	scratch := GetLine()
	defer scratch.Free()
	scratch.reset()
	scratch.buf = append(scratch.buf, b[at:]...)
	b = b[:at]
	for text := scratch.buf; len(text) > 0; {
		n := 1
		switch text[0] {
		case '{':
			scratch.open(0)
		case '}':
			scratch.close(false)
		case '"':
			if n, _ = jsonline.ScanValue(text, 0, 1); text[n] == ':' {
				key := text[1 : n-1] // compact text has one spelling for each key
				b = append(append(b, '"'), scratch.unique(unsafe.String(unsafe.SliceData(key), len(key)))...)
				text, n = text[n-1:], 1
			}
		}
		b, text = append(b, text[:n]...), text[n:]
	}
	return b
}
