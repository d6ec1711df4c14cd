package arith

import "testing"

func TestEval(t *testing.T) {
	const maxInt64, minInt64, beyond128Bits = "9223372036854775807", "-9223372036854775808", "400000000000000000000000000000000000000"
	for _, tt := range []struct {
		op     Op
		x, y   string // JSON
		digits int
		want   string
	}{
		{op: Operand, x: "17.0", want: "17"},
		{op: Operand, x: "1e-7", want: "1e-07"},
		{op: Operand, x: "1e16", want: "1e+16"}, // not exact, so not shown as an integer
		{op: Operand, x: beyond128Bits, want: "4e+38"},
		{op: Operand, x: "1e999", want: "null"},
		{op: Operand, x: `"17"`, want: "null"},
		{op: Add, x: "0.1", y: "0.2", want: "0.30000000000000004"},
		{op: Add, x: "9007199254740992", y: "1", want: "9007199254740993"},
		{op: Add, x: maxInt64, y: "1", want: "9223372036854775808"},
		{op: Add, x: "null", y: "1", want: "null"},
		{op: Subtract, x: minInt64, y: "1", want: "-9223372036854775809"},
		{op: Subtract, x: "18446744073709551615", y: "18446744073709551614", want: "1"},
		{op: Multiply, x: maxInt64, y: maxInt64, want: "85070591730234615847396907784232501249"},
		{op: Multiply, x: "1e308", y: "10", want: "null"},
		{op: Multiply, x: "0", y: "true", want: "null"},
		{op: Divide, x: "7", y: "2", want: "3.5"},
		{op: Divide, x: "18014398509481986", y: "2", want: "9007199254740993"},
		{op: Divide, x: minInt64, y: "-1", want: "9223372036854775808"},
		{op: Divide, x: maxInt64, y: "2", want: "4.611686018427388e+18"},
		{op: Divide, x: "1", y: "0", want: "null"},
		{op: Negate, x: minInt64, want: "9223372036854775808"},
		{op: Abs, x: "-0.5", want: "0.5"},
		{op: Round, x: "-2.5", want: "-3"},
		{op: Round, x: "-0.2", want: "0"},
		{op: Round, x: "2.675", digits: 2, want: "2.68"},
		{op: Round, x: "1e300", digits: MaxDecimalPlaces, want: "1e+300"},
		{op: Log10, x: "1000", want: "3"},
		{op: Log10, x: "0", want: "null"},
		{op: Log10, x: "-1", want: "null"},
	} {
		e := Expr{Op: tt.op, Left: &Expr{Op: Operand}, Right: &Expr{Op: Constant, Value: Parse([]byte(tt.y))}, DecimalPlaces: tt.digits}
		if got := e.Eval([]Number{Parse([]byte(tt.x))}).Append(nil); string(got) != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}
