package parse

import (
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// preferOwnKeys decides between a logger's own time and message and a user's fields of such names. zap and
// zerolog do not keep the two apart, but they write their own in fixed places:
//
//	zap      level, ts, ..., msg, FIELDS
//	zerolog  level, FIELDS, time, caller, message
func (o *object) preferOwnKeys(raw []byte) {
	if o.rivals[slotTime] < 2 && o.rivals[slotMsg] < 2 {
		return
	}
	var keys []string
	var values [][]byte
	jsonline.ScanObject(raw, func(key, value []byte) {
		keys, values = append(keys, textOf(key)), append(values, value)
	})
	if keys[0] != "level" || values[0][0] != '"' {
		return
	}
	prefer := func(at int) {
		own := o.keys.place(jsonline.Bytes(keys[at]))
		if own < 0 { // the encoder has another name for it
			return
		}
		for i := range own { // those that would come first stay fields
			if jsonKeys[i].slot == jsonKeys[own].slot {
				o.found[i] = nil
			}
		}
		o.found[own] = values[at]
	}
	// zerolog's time is followed by nothing but these.
	stamp := len(keys) - 1
	for keys[stamp] == "message" || keys[stamp] == "caller" {
		stamp--
	}
	stamped := keys[stamp] == "time"
	msg := slices.IndexFunc(keys[2:], func(k string) bool { return k != "logger" && k != "caller" && k != "func" }) + 2
	second := o.keys.place(jsonline.Bytes(keys[1]))
	if second >= 0 && jsonKeys[second].slot == slotTime && (keys[msg] == "msg" || keys[msg] == "message") && !(stamped && keys[1] == "time") {
		prefer(1)
		prefer(msg)
		return
	}
	last := len(keys) - 1
	if keys[last] == "message" {
		prefer(last)
	}
	if stamped && (keys[last] == "message" || !slices.Contains(keys, "msg")) {
		prefer(stamp)
	}
}
