package aggregate

import (
	"encoding/json"
	"math"
	"math/big"
	"math/bits"
)

// sum adds integers exactly, and other numbers with Neumaier's compensation for rounding.
type sum struct {
	n, floats           uint64
	high                int64 // high and low are the 128-bit sum of the integers
	low                 uint64
	total, compensation float64
}

func (s *sum) add(v *value) {
	var carry uint64
	s.n++
	switch {
	case !v.isInteger:
		s.floats++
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
	next := s.total + f
	if math.Abs(s.total) >= math.Abs(f) {
		s.compensation += s.total - next + f
	} else {
		s.compensation += f - next + s.total
	}
	s.total = next
}

func (s *sum) integers() *big.Int {
	n := big.NewInt(s.high)
	return n.Lsh(n, 64).Add(n, new(big.Int).SetUint64(s.low))
}

func (s *sum) float() float64 {
	integers, _ := s.integers().Float64()
	return integers + s.total + s.compensation
}

func (s *sum) result() json.RawMessage {
	switch {
	case s.n == 0:
		return nil
	case s.floats == 0:
		return s.integers().Append(nil, 10)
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
