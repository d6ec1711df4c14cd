// Package arith evaluates arithmetic on the numbers of a log. Package filter parses it.
//
//	expr.go    the tree of an expression
//	number.go  a number: an exact integer, a float, or none
//	ops.go     the operators and functions
package arith

// An Op is the operation of an [Expr].
type Op uint8

// The operations. Those up to Divide have two arguments, those from Negate on have one.
const (
	Add Op = iota
	Subtract
	Multiply
	Divide
	Constant
	Operand
	Negate
	Abs
	Round
	Log10
)

// MaxDecimalPlaces is the maximum number of decimal places that Round keeps.
const MaxDecimalPlaces = 15

// An Expr is a node of an expression. It is immutable once built, so goroutines share it.
type Expr struct {
	Op            Op
	Left, Right   *Expr  // the arguments; a single one is Left
	Value         Number // for Constant
	Index         int    // for Operand: its index among the operands
	DecimalPlaces int    // for Round: decimal places, from 0 to MaxDecimalPlaces
}

// Eval returns the value of the expression. Like NULL in SQL, the result is invalid if an operand is invalid, after a
// division by zero, for the logarithm of a number that is not positive, and beyond the range of a float.
func (e *Expr) Eval(operands []Number) Number {
	switch e.Op {
	case Constant:
		return e.Value
	case Operand:
		return operands[e.Index]
	}
	x := e.Left.Eval(operands)
	if !x.Valid() {
		return x
	}
	switch e.Op {
	case Negate:
		return applyOp(Subtract, fromInt(0), x)
	case Abs:
		return abs(x)
	case Round:
		return round(x, e.DecimalPlaces)
	case Log10:
		return log10(x)
	}
	return applyOp(e.Op, x, e.Right.Eval(operands))
}
