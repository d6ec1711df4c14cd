package aggregate

import (
	"bytes"
	"encoding/json"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// firstOrLast implements first and last: the value of the earliest or latest record that has one. Ties in time are broken by
// log order.
type firstOrLast struct {
	last  bool
	stamp [jsonline.TimeLen]byte
	raw   []byte
}

func (e *firstOrLast) add(v *value) {
	if e.raw == nil || (bytes.Compare(v.stamp[:], e.stamp[:]) >= 0) == e.last {
		e.stamp, e.raw = *v.stamp, append(e.raw[:0], v.raw...)
	}
}

func (e *firstOrLast) result() json.RawMessage { return appendCanonical(nil, e.raw) }
