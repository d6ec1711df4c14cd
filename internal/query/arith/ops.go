package arith

import (
	"math"
	"math/big"
)

// applyOp applies op. It is exact if both numbers and the result are integers.
func applyOp(op Op, x, y Number) Number {
	if !y.Valid() || op == Divide && y.float == 0 {
		return Number{}
	}
	f := applyOpFloat(op, x.float, y.float)
	switch {
	case x.kind == float || y.kind == float:
		return fromFloat(f)
	case x.kind == large || y.kind == large || math.Abs(f) >= 1<<62: // a margin for the rounding of f
		return applyOpBig(op, x.big(), y.big(), f)
	case op == Add:
		return fromInt(x.small + y.small)
	case op == Subtract:
		return fromInt(x.small - y.small)
	case op == Multiply:
		return fromInt(x.small * y.small)
	case x.small%y.small == 0:
		return fromInt(x.small / y.small)
	}
	return fromFloat(f)
}

func applyOpFloat(op Op, x, y float64) float64 {
	switch op {
	case Add:
		return x + y
	case Subtract:
		return x - y
	case Multiply:
		return x * y
	}
	return x / y
}

// applyOpBig applies op to big integers. It returns the argument rounded if a quotient is not an integer.
func applyOpBig(op Op, x, y *big.Int, rounded float64) Number {
	z := new(big.Int)
	switch op {
	case Add:
		return fromBig(z.Add(x, y))
	case Subtract:
		return fromBig(z.Sub(x, y))
	case Multiply:
		return fromBig(z.Mul(x, y))
	}
	if _, rest := z.QuoRem(x, y, new(big.Int)); rest.Sign() != 0 {
		return fromFloat(rounded)
	}
	return fromBig(z)
}

func abs(x Number) Number {
	if x.float < 0 {
		return applyOp(Subtract, fromInt(0), x)
	}
	return x
}

// round rounds halves away from zero. It uses the decimal value as written: 2.675 gives 2.68, although the nearest float is
// slightly less.
func round(x Number, digits int) Number {
	magnitude, scale := math.Abs(x.float), math.Pow10(digits)
	scaled := math.Floor(magnitude * scale)
	if x.kind != float || scaled >= 1<<52 {
		return x
	}
	if magnitude >= (scaled+0.5)/scale {
		scaled++
	}
	return fromFloat(math.Copysign(scaled/scale, x.float))
}

// log10 is exact for powers of ten, which math.Log10 is not: it gives 2.9999999999999996 for 1000.
func log10(x Number) Number {
	f := math.Log10(x.float)
	if power := math.Round(f); x.float > 0 && math.Pow10(int(power)) == x.float {
		f = power
	}
	return fromFloat(f)
}
