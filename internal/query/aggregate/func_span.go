package aggregate

import (
	"encoding/json"
	"math/big"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// span is max minus min. For the field time it is in seconds.
type span struct{ smallest, largest extreme }

func newSpan() *span { return &span{smallest: extreme{sign: -1}, largest: extreme{sign: 1}} }

func (s *span) add(v *value) {
	s.smallest.add(v)
	s.largest.add(v)
}

func (s *span) result() json.RawMessage {
	smallest, largest := s.smallest.raw, s.largest.raw
	switch {
	case smallest == nil:
		return nil
	case !isNumber(smallest):
		from, _ := time.Parse(time.RFC3339Nano, jsonline.Text(smallest)) // the reader has checked them
		to, _ := time.Parse(time.RFC3339Nano, jsonline.Text(largest))
		return units.AppendIn(nil, to.Sub(from), time.Second)
	case isInteger(smallest) && isInteger(largest):
		from, _ := new(big.Int).SetString(string(smallest), 10)
		to, _ := new(big.Int).SetString(string(largest), 10)
		return to.Sub(to, from).Append(nil, 10)
	}
	return floatJSON(s.largest.number - s.smallest.number)
}
