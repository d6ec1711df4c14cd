package parse

// Keys are the key names that an encoder uses for the parts of a JSON line. An empty name falls back to jsonKeys.
type Keys struct {
	Time, Level, Msg, Logger, Error, Stack, Caller string
}

// zapDevelopment are the keys of zap.NewDevelopmentEncoderConfig.
var zapDevelopment = Keys{Time: "T", Level: "L", Msg: "M", Logger: "N", Stack: "S", Caller: "C"}

// keysOf returns given, if it is not nil, or else the keys of the encoder detected from the object raw. nil means the
// standard keys.
func keysOf(raw []byte, given *Keys) *Keys {
	if given != nil {
		return given
	}
	if hasPrefix(raw, `{"L":"`) && levelByWord(member(raw, "L")) != 0 && member(raw, "M") != nil {
		return &zapDevelopment
	}
	return nil
}

// primaryKeyIndex holds the index in jsonKeys of each slot's first key, which is the name that a record uses for it.
var primaryKeyIndex = func() (own [slots]int) {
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
	names := [slots]string{
		slotTime: k.Time, slotLevel: k.Level, slotMsg: k.Msg, slotLogger: k.Logger, slotError: k.Error, slotStack: k.Stack, slotCaller: k.Caller,
	}
	for s, name := range names {
		if name != "" && name == string(key) {
			return primaryKeyIndex[s]
		}
	}
	if i := keyIndex(key); i >= 0 && names[jsonKeys[i].slot] == "" {
		return i
	}
	return -1
}
