package aggregate

import (
	"bytes"
	"cmp"
	"encoding/json"
)

// extreme implements min and max. The result keeps all the digits that were logged.
type extreme struct {
	sign   int // -1 for min
	number float64
	raw    []byte
}

func (e *extreme) add(v *value) {
	order := cmp.Compare(v.number, e.number)
	if order == 0 && !bytes.Equal(v.raw, e.raw) { // times, and integers that round to the same float
		order = compareValues(v.raw, e.raw)
	}
	if e.raw == nil || order == e.sign {
		e.number, e.raw = v.number, append(e.raw[:0], v.raw...)
	}
}

func (e *extreme) result() json.RawMessage { return appendCanonical(nil, e.raw) }
