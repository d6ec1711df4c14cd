package aggregate

import (
	"encoding/json"
	"math/big"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// span is max minus min. For the field time it is in seconds.
type span struct{ least, most extreme }

func newSpan() *span { return &span{least: extreme{sign: -1}, most: extreme{sign: 1}} }

func (s *span) add(v *value) {
	s.least.add(v)
	s.most.add(v)
}

func (s *span) result() json.RawMessage {
	least, most := s.least.raw, s.most.raw
	switch {
	case least == nil:
		return nil
	case !isNumber(least):
		from, _ := time.Parse(time.RFC3339Nano, jsonline.Text(least)) // the reader has checked them
		to, _ := time.Parse(time.RFC3339Nano, jsonline.Text(most))
		return units.AppendIn(nil, to.Sub(from), time.Second)
	case isInteger(least) && isInteger(most):
		from, _ := new(big.Int).SetString(string(least), 10)
		to, _ := new(big.Int).SetString(string(most), 10)
		return to.Sub(to, from).Append(nil, 10)
	}
	return floatJSON(s.most.number - s.least.number)
}
