package parse

import (
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// renameRepeatedKeys returns a copy of a valid object in which a second time, level or msg has the prefix "fields.", or nil if it
// has none. slog writes its own keys first, and allows fields with the same names.
func renameRepeatedKeys(object []byte) (renamed []byte) {
	var seen seenKeys
	hasRepeat := false
	jsonline.ScanObject(object, func(key, _ []byte) { hasRepeat = hasRepeat || seen.add(key) })
	if !hasRepeat {
		return nil
	}
	seen = seenKeys{}
	jsonline.ScanObject(object, func(key, value []byte) {
		if seen.add(key) {
			key = append([]byte("fields."), key...)
		}
		renamed = jsonline.AppendQuoted(append(renamed, ','), jsonline.Unescape(key))
		renamed = append(append(renamed, ':'), value...)
	})
	renamed[0] = '{'
	return append(renamed, '}')
}

// seenKeys tracks which of time, level and msg an object has had.
type seenKeys [3]bool

func (s *seenKeys) add(key []byte) (isRepeat bool) {
	if i := slices.Index([]string{"time", "level", "msg"}, unsafeString(key)); i >= 0 {
		isRepeat = s[i]
		s[i] = true
	}
	return isRepeat
}
