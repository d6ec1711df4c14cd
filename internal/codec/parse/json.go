package parse

import (
	"cmp"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// An object is one JSON line.
type object struct {
	keys            *Keys
	values          [len(jsonKeys)][]byte // the values of jsonKeys, as JSON
	used            [len(jsonKeys)]bool   // which of them have filled a slot
	dialect         dialect
	candidateCounts [numSlots]int // how many keys could fill each slot

	head
	msg     []byte
	err     []byte // JSON
	stack   []byte
	file    []byte
	line    int
	inlined []byte // an object whose fields become the record's own
}

// parseJSON starts dst as the record for raw. It returns false if raw is not a JSON object.
func parseJSON(dst *encode.Line, raw []byte, d Defaults) bool {
	o := object{keys: detectKeys(raw, d.Keys)}
	members, ok := o.scan(make([]jsonMember, 0, 24), raw) // most lines need no memory for them
	if !ok {
		return false
	}
	o.preferLowercaseKeys(raw)
	o.preferLibraryKeys(raw)
	o.fillSlots()
	if d.fileParser != nil {
		if o.level == 0 || o.msg == nil {
			o.fillFromOTel(raw)
		}
		d.fileParser.trackLocalTime(o.time)
	} else {
		o.dropTimeOfOtherZone(d.Time)
	}
	if inner := o.wrappedLine(); inner != nil {
		d.Time = cmp.Or(o.time, d.Time)
		d.outerLevel = cmp.Or(o.level, d.outerLevel)
		StartRecord(dst, inner, d)
	} else {
		d.start(dst, o.head, withoutColours(o.msg))
	}
	o.addRest(dst, members)
	return true
}

// maxLocalDelay is less than the difference between any two zones.
const maxLocalDelay = 15 * time.Minute

// dropTimeOfOtherZone keeps a live line's time as a field if it names no zone, and its arrival does not confirm the local one. Many
// programs print UTC without a zone. The record then gets the time of arrival.
func (o *object) dropTimeOfOtherZone(arrival time.Time) {
	if o.time.Location() != time.Local || arrival.Sub(o.time).Abs() < maxLocalDelay {
		return
	}
	o.time = time.Time{}
	for i, k := range &jsonKeys {
		o.used[i] = o.used[i] && k.slot != slotTime
	}
}

// LevelOfObject returns the level of a JSON line, or 0. The line's beginning is enough.
func LevelOfObject(raw []byte) record.Level {
	o := object{keys: detectKeys(raw, nil)}
	o.scan(nil, raw)
	o.fillSlots()
	return o.level
}

// wrappedLine returns the line that a container printed, if this object only wraps it, or else nil.
func (o *object) wrappedLine() []byte {
	if o.used[logKeyIndex] {
		return o.msg
	}
	return nil
}

// member returns the content of an object's first member with one of the names, or nil. A null counts as absent.
func member(object []byte, names ...string) (found []byte) {
	if object[0] != '{' {
		return nil
	}
	jsonline.ScanObject(object, func(key, value []byte) {
		if found == nil && string(value) != "null" && slices.Contains(names, string(key)) {
			found = jsonline.Unquote(value)
		}
	})
	return found
}
