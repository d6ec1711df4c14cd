package encode

import (
	"slices"
	"unsafe"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// This file decides which value of a repeated key keeps that key. The other values become KEY#2, KEY#3.
//
// Within a layer, such as the fields of a logger and its call, the last value keeps the key, as it does for encoding/json and jq.
// A field never takes the key from one before its layer. So a context, a default or a field that logbraid adds cannot displace
// what the program has logged.

// A layer is the state of a Line between OpenLayer and CloseLayer. The zero value is closed.
type layer struct {
	start                  int  // the length of names when it was opened, which is never 0
	takesError, takesStack bool // the record had none then
}

// OpenLayer makes the last value of a repeated key keep that key, among the fields that follow. Call it before AddPrefix to
// include the prefix.
func (l *Line) OpenLayer() { l.layer = layer{len(l.names), len(l.err) == 0, len(l.stack) == 0} }

// CloseLayer makes all keys keep their values, as they do after Start.
func (l *Line) CloseLayer() { l.layer = layer{} }

// isInLayer reports whether a key that is taken belongs to a field of the open layer.
func (l *Line) isInLayer(key string) bool {
	earlier := l.names[:min(l.layer.start, len(l.names))]
	return l.layer.start > 0 && !slices.Contains(earlier[min(l.groupBase(), len(earlier)):], key)
}

func (l *Line) acceptsError() bool { return len(l.err) == 0 || l.layer.takesError }
func (l *Line) acceptsStack() bool { return len(l.stack) == 0 || l.layer.takesStack }

// displace empties the separate buffer of the error or the stack, and keeps its value as a field.
func (l *Line) displace(key string, buffer *[]byte) {
	if len(*buffer) > 0 {
		l.Encoded(l.NumberedKey(key), *buffer)
		*buffer = (*buffer)[:0]
	}
}

// A keySuffix is text to insert before the closing quote of a key.
type keySuffix struct {
	at   int
	text string
}

// RenameRepeatedKeys numbers the earlier values of each repeated key in b[at:], which is one valid, compact JSON value.
func RenameRepeatedKeys(b []byte, at int) []byte {
	if b[at] != '{' && b[at] != '[' {
		return b
	}
	scratch := GetLine()
	defer scratch.Free()
	scratch.keys.reset()
	suffixes := scratch.findRepeats(b, at)
	if len(suffixes) == 0 {
		return b
	}
	slices.SortFunc(suffixes, func(a, b keySuffix) int { return a.at - b.at })
	renamed, copied := scratch.buf[:0], at
	for _, s := range suffixes {
		renamed = append(append(renamed, b[copied:s.at]...), s.text...)
		copied = s.at
	}
	scratch.buf = append(renamed, b[copied:]...)
	return append(b[:at], scratch.buf...)
}

// findRepeats returns the suffixes that make all keys in b[at:] unique.
func (k *keys) findRepeats(b []byte, at int) (suffixes []keySuffix) {
	for i := at; i < len(b); i++ {
		switch b[i] {
		case '{':
			k.pushGroup(i)
		case '}':
			if g := k.groups[len(k.groups)-1]; g.hasRepeats {
				suffixes = k.appendSuffixes(suffixes, jsonline.Scanner{Data: b, Offset: g.start})
			}
			k.popGroup(false)
		case '"':
			end, _ := jsonline.ScanValue(b, i, 1)
			key := unsafe.String(&b[i+1], end-i-len(`""`)) // compact text has one spelling for each key
			switch {
			case b[end] != ':':
			case k.hasKey(key):
				k.groups[len(k.groups)-1].hasRepeats = true
			default:
				k.claim(key, len(k.groups))
			}
			i = end - 1
		}
	}
	return suffixes
}

// appendSuffixes numbers the earlier values in the innermost group, all of whose keys have been claimed.
func (k *keys) appendSuffixes(suffixes []keySuffix, members jsonline.Scanner) []keySuffix {
	latest := map[string]int{} // the offset of each key's closing quote
	for raw, value, ok := members.Next(); ok; raw, value, ok = members.Next() {
		key := unsafe.String(unsafe.SliceData(raw), len(raw))
		if at, isRepeat := latest[key]; isRepeat {
			suffixes = append(suffixes, keySuffix{at, k.claimUnique(key)[len(key):]})
		}
		latest[key] = members.Offset - len(value) - len(`":`)
	}
	return suffixes
}
