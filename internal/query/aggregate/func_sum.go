package aggregate

import (
	"encoding/json"
	"math"
	"math/big"
	"math/bits"
)

// sum adds integers exactly, and other numbers with Neumaier's compensation for rounding.
type sum struct {
	n, floatCount          uint64
	high                   int64 // high and low are the 128-bit sum of the integers
	low                    uint64
	floatSum, compensation float64
}

func (s *sum) add(v *value) {
	var carry uint64
	s.n++
	switch {
	case !v.isInteger:
		s.floatCount++
		s.addFloat(v.number)
	case v.number < 0:
		s.low, carry = bits.Sub64(s.low, v.magnitude, 0)
		s.high -= int64(carry)
	default:
		s.low, carry = bits.Add64(s.low, v.magnitude, 0)
		s.high += int64(carry)
	}
}

func (s *sum) addFloat(f float64) {
	next := s.floatSum + f
	if math.Abs(s.floatSum) >= math.Abs(f) {
		s.compensation += s.floatSum - next + f
	} else {
		s.compensation += f - next + s.floatSum
	}
	s.floatSum = next
}

func (s *sum) integerSum() *big.Int {
	n := big.NewInt(s.high)
	return n.Lsh(n, 64).Add(n, new(big.Int).SetUint64(s.low))
}

func (s *sum) float() float64 {
	integers, _ := s.integerSum().Float64()
	return integers + s.floatSum + s.compensation
}

func (s *sum) result() json.RawMessage {
	switch {
	case s.n == 0:
		return nil
	case s.floatCount == 0:
		return s.integerSum().Append(nil, 10)
	}
	return floatJSON(s.float())
}

type average struct{ sum }

func (a *average) result() json.RawMessage {
	if a.n == 0 {
		return nil
	}
	return floatJSON(a.float() / float64(a.n))
}
