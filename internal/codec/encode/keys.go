package encode

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// keys tracks the keys used in a record and in its open groups, so that no object has a duplicate. A few keys are searched
// linearly. A record with more than indexThreshold gets an index, so that one with 30,000 fields does not take quadratic time.
type keys struct {
	names  []string // keys of the record and its open groups, outermost first
	groups []group
	index  map[scopedKey]int // how often each key was given; empty while there are few
}

// A group is an open object.
type group struct {
	start int // offset of its key in the line
	base  int // index in names of its first member's key

	hasRepeats bool // only for findRepeats
}

type scopedKey struct {
	depth int
	key   string
}

const indexThreshold = 24

func (k *keys) reset() {
	k.names, k.groups = append(k.names[:0], "error"), k.groups[:0] // the error has a separate buffer
	if len(k.index) > 0 {
		clear(k.index)
	}
}

// claimUnique claims a key in the innermost group, and returns it, or key#2, key#3... if it is taken.
func (k *keys) claimUnique(key string) string {
	if !utf8.ValidString(key) {
		key = string([]rune(key)) // as it will be encoded
	}
	if k.hasKey(key) {
		key = k.NumberedKey(key)
	}
	k.claim(key, len(k.groups))
	return key
}

// NumberedKey returns the first of key#2, key#3... that is free in the innermost group.
func (k *keys) NumberedKey(key string) string {
	for suffix := 2; ; suffix++ {
		if len(k.index) > 0 {
			at := scopedKey{len(k.groups), key}
			suffix = max(suffix, k.index[at]+1)
			k.index[at] = suffix
		}
		if name := key + "#" + strconv.Itoa(suffix); !k.hasKey(name) {
			return name
		}
	}
}

func (k *keys) hasKey(name string) bool {
	if len(k.index) > 0 {
		return k.index[scopedKey{len(k.groups), name}] > 0
	}
	return slices.Contains(k.names[k.groupBase():], name)
}

// groupBase returns the index in names of the innermost group's first key.
func (k *keys) groupBase() int {
	if n := len(k.groups); n > 0 {
		return k.groups[n-1].base
	}
	return 0
}

func (k *keys) claim(name string, depth int) {
	k.names = append(k.names, name)
	if len(k.index) > 0 {
		k.index[scopedKey{depth, name}] = 1
	} else if len(k.names) > indexThreshold {
		k.buildIndex()
	}
}

func (k *keys) buildIndex() {
	if k.index == nil {
		k.index = make(map[scopedKey]int, 4*indexThreshold)
	}
	depth := 0
	for i, name := range k.names {
		for depth < len(k.groups) && i >= k.groups[depth].base {
			depth++
		}
		k.index[scopedKey{depth, name}] = 1
	}
}

// pushGroup begins a group. Its key is the last one taken, and begins at offset start.
func (k *keys) pushGroup(start int) {
	k.groups = append(k.groups, group{start: start, base: len(k.names)})
}

// popGroup ends the innermost group and releases its members' keys, and also its own key if it was empty. It returns the offset
// at which the group began.
func (k *keys) popGroup(empty bool) (start int) {
	n := len(k.groups)
	g := k.groups[n-1]
	k.release(g.base, n)
	k.groups = k.groups[:n-1]
	if empty {
		k.release(g.base-1, n-1)
	}
	return g.start
}

func (k *keys) release(base, depth int) {
	if len(k.index) > 0 {
		for _, name := range k.names[base:] {
			delete(k.index, scopedKey{depth, name})
		}
	}
	k.names = k.names[:base]
}

// CloneKeys copies the keys that l references, so that more fields can be added after the bytes that they alias have been
// reused.
func (l *Line) CloneKeys() {
	for i := 1; i < len(l.names); i++ { // the first is a constant
		l.names[i] = strings.Clone(l.names[i])
	}
	if len(l.index) > 0 {
		clear(l.index)
		l.buildIndex()
	}
}
