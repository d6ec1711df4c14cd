package arith

import (
	"math"
	"math/big"
	"strconv"
)

// maxBits bounds exact integers; a larger one becomes a float. It covers any sum of 64-bit integers.
const maxBits = 128

// A Number is an exact integer or a finite float. The zero value is invalid: it represents no number.
type Number struct {
	kind  kind
	small int64
	large *big.Int // immutable
	float float64  // set for every kind
}

type kind uint8

const (
	none kind = iota
	small
	large
	float
)

// Parse parses a JSON value. Anything but a number gives an invalid Number.
func Parse(raw []byte) Number {
	if len(raw) == 0 || !IsNumber(raw) {
		return Number{}
	}
	if IsInteger(raw) && len(raw) < maxBits/3 {
		if n, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
			return fromInt(n)
		}
		if n, ok := new(big.Int).SetString(string(raw), 10); ok {
			return fromBig(n)
		}
	}
	f, err := strconv.ParseFloat(string(raw), 64)
	if err != nil {
		return Number{}
	}
	return fromFloat(f)
}

// IsNumber reports whether a JSON value, which must not be empty, is a number.
func IsNumber(raw []byte) bool { return raw[0] == '-' || '0' <= raw[0] && raw[0] <= '9' }

// IsInteger reports whether a JSON number has neither a fraction nor an exponent.
func IsInteger(number []byte) bool {
	for _, c := range number {
		if c == '.' || c > '9' {
			return false
		}
	}
	return true
}

func fromInt(n int64) Number { return Number{kind: small, small: n, float: float64(n)} }

func fromBig(n *big.Int) Number {
	if n.IsInt64() {
		return fromInt(n.Int64())
	}
	f, _ := n.Float64()
	if n.BitLen() > maxBits {
		return fromFloat(f)
	}
	return Number{kind: large, large: n, float: f}
}

func fromFloat(f float64) Number {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return Number{}
	case f == math.Trunc(f) && math.Abs(f) < 1<<53: // 17.0 is 17, as in filters and groups
		return fromInt(int64(f))
	}
	return Number{kind: float, float: f}
}

// Valid reports whether n is a number.
func (n Number) Valid() bool { return n.kind != none }

// big returns an integer's value, which the caller must not change.
func (n Number) big() *big.Int {
	if n.kind == large {
		return n.large
	}
	return big.NewInt(n.small)
}

// Append appends n as JSON, or null if it is invalid.
func (n Number) Append(dst []byte) []byte {
	switch magnitude := math.Abs(n.float); {
	case n.kind == none:
		return append(dst, "null"...)
	case n.kind == small:
		return strconv.AppendInt(dst, n.small, 10)
	case n.kind == large:
		return n.large.Append(dst, 10)
	case magnitude < 1e-6 || magnitude >= 1<<53: // without an exponent, a large float would look like an exact integer
		return strconv.AppendFloat(dst, n.float, 'e', -1, 64)
	}
	return strconv.AppendFloat(dst, n.float, 'f', -1, 64)
}
