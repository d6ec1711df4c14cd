package aggregate

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestShortNumbersMatchStrconv(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	texts := []string{"0", "-0", "-0.0", "9999999999999999999", "18446744073709551616", "9007199254740993", "9007199254740993.0", "9007199254740993.001",
		"4503599627370497.5", "0.000000000000000000000000001", "1.0000000e5", "1.5E3", "1e2", "99999999999.99999999", "999999999999.99999999"}
	for range 100_000 {
		f := r.NormFloat64() * math.Pow10(r.IntN(30)-12)
		texts = append(texts, strconv.FormatFloat(f, 'f', testutil.OneOf(r, -1, r.IntN(30)), 64))
	}
	short := 0
	for _, text := range texts {
		want, _ := strconv.ParseFloat(text, 64)
		if got := parseValue([]byte(text)); !got.isNumber || math.Float64bits(got.number) != math.Float64bits(want) {
			t.Fatalf("%s: %+v, want %v", text, got, want)
		}
		if new(value).readShortNumber([]byte(text)) {
			short++
		}
	}
	if short < len(texts)/2 {
		t.Errorf("only %d of %d took the short way", short, len(texts))
	}
}
