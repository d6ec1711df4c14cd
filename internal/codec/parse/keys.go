package parse

// Keys are the names that an encoder gives the parts of a JSON line. An empty one is looked up in jsonKeys.
type Keys struct {
	Time, Level, Msg, Logger, Error, Stack, Caller string
}

// zapDevelopment are the keys of zap.NewDevelopmentEncoderConfig.
var zapDevelopment = Keys{Time: "T", Level: "L", Msg: "M", Logger: "N", Stack: "S", Caller: "C"}

// keysOf returns given, or else the keys by which the object raw shows its encoder; nil for the usual ones.
func keysOf(raw []byte, given *Keys) *Keys {
	if given == nil && hasPrefix(raw, `{"L":"`) && levelByWord(member(raw, "L")) != 0 && member(raw, "M") != nil {
		return &zapDevelopment
	}
	return given
}

// ownPlaces has the place of each slot's first key in jsonKeys, which is the record's own name for it.
var ownPlaces = func() (own [slots]int) {
	for i := len(jsonKeys) - 1; i >= 0; i-- {
		own[jsonKeys[i].slot] = i
	}
	return own
}()

// place is the function place for a line with these keys, which may be nil. A slot that has a name takes no other key.
func (k *Keys) place(key []byte) int {
	if k == nil {
		return place(key)
	}
	return k.namedPlace(key)
}

func (k *Keys) namedPlace(key []byte) int {
	names := [slots]string{
		slotTime: k.Time, slotLevel: k.Level, slotMsg: k.Msg, slotLogger: k.Logger, slotError: k.Error, slotStack: k.Stack, slotCaller: k.Caller,
	}
	for s, name := range names {
		if name != "" && name == string(key) {
			return ownPlaces[s]
		}
	}
	if i := place(key); i >= 0 && names[jsonKeys[i].slot] == "" {
		return i
	}
	return -1
}
