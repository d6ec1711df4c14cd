package aggregate

import (
	"bytes"
	"encoding/json"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// endmost is first or last: the value of the earliest or latest record that has one. Among records of one time, the order of
// the log decides.
type endmost struct {
	last  bool
	stamp [jsonline.TimeLen]byte
	raw   []byte
}

func (e *endmost) add(v *value) {
	if e.raw == nil || (bytes.Compare(v.stamp[:], e.stamp[:]) >= 0) == e.last {
		e.stamp, e.raw = *v.stamp, append(e.raw[:0], v.raw...)
	}
}

func (e *endmost) result() json.RawMessage { return appendNormal(nil, e.raw) }
