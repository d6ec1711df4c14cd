package parse

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// preferLibraryKeys chooses a logger's own time and message over a user's fields with such names. zap and zerolog allow the
// names to collide, but write their own keys in fixed positions:
//
//	zap      level, ts, ..., msg, FIELDS
//	zerolog  level, FIELDS, time, caller, message
func (o *object) preferLibraryKeys(raw []byte) {
	if o.candidateCounts[slotTime] < 2 && o.candidateCounts[slotMsg] < 2 {
		return
	}
	var keys []string
	var values [][]byte
	jsonline.ScanObject(raw, func(key, value []byte) {
		keys, values = append(keys, unsafeString(key)), append(values, value)
	})
	if keys[0] != "level" || values[0][0] != '"' {
		return
	}
	prefer := func(at int) {
		preferred := o.keys.keyIndex(jsonline.UnsafeBytes(keys[at]))
		if preferred < 0 { // the encoder has another name for it
			return
		}
		for i := range preferred { // keys with higher precedence stay fields
			if jsonKeys[i].slot == jsonKeys[preferred].slot {
				o.values[i] = nil
			}
		}
		o.values[preferred] = values[at]
	}
	// Only these keys can follow zerolog's time.
	stamp := len(keys) - 1
	for keys[stamp] == "message" || keys[stamp] == "caller" {
		stamp--
	}
	stamped := keys[stamp] == "time"
	msg := slices.IndexFunc(keys[2:], func(k string) bool { return k != "logger" && k != "caller" && k != "func" }) + 2
	second := o.keys.keyIndex(jsonline.UnsafeBytes(keys[1]))
	timeIsSecond := second >= 0 && jsonKeys[second].slot == slotTime
	zapOrder := timeIsSecond && (keys[msg] == "msg" || keys[msg] == "message")
	mayBeZerolog := stamped && keys[1] == "time"
	if zapOrder && !mayBeZerolog {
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

// preferLowercaseKeys chooses a logger's own level, time and msg over earlier fields such as "Level", "Time" and "Msg". logrus sorts
// its keys, which puts capitals first. It applies only if the logger's keys are in lower case, which its level shows.
// In a line with unsorted keys, it only replaces a level that has no level's name.
func (o *object) preferLowercaseKeys(raw []byte) {
	hasRivals := o.candidateCounts[slotLevel] > 1 || o.candidateCounts[slotTime] > 1 || o.candidateCounts[slotMsg] > 1
	if !hasRivals || o.keys != nil {
		return
	}
	var lowercase [len(jsonKeys)][]byte
	var previous []byte
	sorted := true
	jsonline.ScanObject(raw, func(key, value []byte) {
		sorted = sorted && bytes.Compare(previous, key) <= 0
		previous = key
		if i := keyIndex(key); i >= 0 && lowercase[i] == nil && string(key) == jsonKeys[i].key {
			lowercase[i] = value
		}
	})
	isLevelName := func(v []byte) bool { return v != nil && levelByWord(withoutColours(jsonline.Unquote(v))) != 0 }
	level, msg := keyIndexBySlot[slotLevel], keyIndexBySlot[slotMsg]
	if !isLevelName(lowercase[level]) {
		return
	}
	if !sorted {
		if !isLevelName(o.values[level]) {
			o.values[level] = lowercase[level]
		}
		return
	}
	levelIsFirst := &o.values[level][0] == &lowercase[level][0]
	if !levelIsFirst && isLevelName(o.values[level]) && lowercase[msg] == nil { // "Level" may be the logger's key
		return
	}
	for i, v := range &lowercase {
		if v == nil {
			continue
		}
		switch jsonKeys[i].slot {
		case slotLevel:
			o.values[i] = v
		case slotMsg:
			if v[0] == '"' {
				o.values[i] = v
			}
		case slotTime:
			if _, ok := timeOf(v); ok {
				o.values[i] = v
			}
		}
	}
}

// Keys are the key names that an encoder uses for the standard fields of a JSON line. An empty name falls back to jsonKeys.
type Keys struct {
	Time, Level, Msg, Logger, Error, Stack, Caller string
}

// zapDevelopment are the keys of zap.NewDevelopmentEncoderConfig.
var zapDevelopment = Keys{Time: "T", Level: "L", Msg: "M", Logger: "N", Stack: "S", Caller: "C"}

// detectKeys returns given, if it is not nil, or else the keys of the encoder detected from the object raw. nil means the
// standard keys.
func detectKeys(raw []byte, given *Keys) *Keys {
	if given != nil {
		return given
	}
	if hasPrefix(raw, `{"L":"`) && levelByWord(withoutColours(member(raw, "L"))) != 0 && member(raw, "M") != nil {
		return &zapDevelopment
	}
	return nil
}

// keyIndexBySlot holds the index in jsonKeys of each slot's first key, which is the name that a record uses for it.
var keyIndexBySlot = func() (own [numSlots]int) {
	for i := len(jsonKeys) - 1; i >= 0; i-- {
		own[jsonKeys[i].slot] = i
	}
	return own
}()

// keyIndex is like the function keyIndex, for a line with these keys. k may be nil. A slot that k names accepts no other
// key.
func (k *Keys) keyIndex(key []byte) int {
	if k == nil {
		return keyIndex(key)
	}
	return k.namedKeyIndex(key)
}

func (k *Keys) namedKeyIndex(key []byte) int {
	names := [numSlots]string{
		slotTime:   k.Time,
		slotLevel:  k.Level,
		slotMsg:    k.Msg,
		slotLogger: k.Logger,
		slotError:  k.Error,
		slotStack:  k.Stack,
		slotCaller: k.Caller,
	}
	for s, name := range names {
		if name != "" && name == string(key) {
			return keyIndexBySlot[s]
		}
	}
	if i := keyIndex(key); i >= 0 && names[jsonKeys[i].slot] == "" {
		return i
	}
	return -1
}
