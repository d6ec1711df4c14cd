package jsonline

import (
	"encoding/json"
	"math/big"
	"testing"
)

// Package big is the oracle.
func TestDecimalMatchesMathBig(t *testing.T) {
	numbers := []string{"0", "-0.0", "0e5", "1", "+1.0", "10e-1", ".5", "5.", "0.05", "5E-2", "-0.05", "-17", "-17.5", "100", "1e2",
		"1.25e-9", "1e400", "-1.5e30", "1790000000000000007", "1790000000000000008", "1.790000000000000007e18", "18446744073709551615"}
	for _, a := range numbers {
		d, ok := ParseDecimal([]byte(a))
		x, _ := new(big.Rat).SetString(a)
		canonical := d.Append(nil)
		if back, _ := new(big.Rat).SetString(string(canonical)); !ok || !json.Valid(canonical) || back.Cmp(x) != 0 {
			t.Fatalf("%s is read as %s, %v", a, canonical, ok)
		}
		for _, b := range numbers {
			e, _ := ParseDecimal([]byte(b))
			y, _ := new(big.Rat).SetString(b)
			if got := d.Compare(&e); got != x.Cmp(y) || (got == 0) != (string(canonical) == string(e.Append(nil))) {
				t.Errorf("%s against %s: %d", a, b, got)
			}
		}
	}
	for _, text := range []string{"", "-", ".", "e5", "1e", "1,5", "1.2.3", "NaN", `"1"`, "0x10", "1 "} {
		if _, ok := ParseDecimal([]byte(text)); ok {
			t.Errorf("%q is taken for a number", text)
		}
	}
}
