// Package arith evaluates arithmetic on the numbers of a log. Package filter parses it.
//
//	expr.go    the tree of an expression
//	number.go  a number: an exact integer, a float, or none
//	ops.go     the operators and functions
package arith

// An Op is what an [Expr] does.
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

// MaxDigits is the most decimal places that Round keeps.
const MaxDigits = 15

// An Expr is a node of an expression. It does not change once it is built, so goroutines share it.
type Expr struct {
	Op          Op
	Left, Right *Expr  // the arguments; a single one is Left
	Value       Number // of Constant
	Index       int    // of Operand: its place among the operands
	Digits      int    // of Round: decimal places, from 0 to MaxDigits
}

// Eval returns the value of the expression. As NULL in SQL, there is none if an operand has none, after a division by zero, and
// for the logarithm of a number that is not positive. Nor is there one beyond the range of a float.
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
		return binary(Subtract, fromInt(0), x)
	case Abs:
		return abs(x)
	case Round:
		return round(x, e.Digits)
	case Log10:
		return log10(x)
	}
	return binary(e.Op, x, e.Right.Eval(operands))
}
