package aggregate

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/units"
)

// A bucketer groups numbers into intervals of equal width, aligned to 0. The width is stored as digits/scale, so that with a
// width of 0.1 the third edge is the float 0.3 and not 3*0.1.
type bucketer struct {
	scaledWidth, scale float64
	unitGuessed        bool // the width is a duration, and the field's name states no unit
}

// parseKey parses a term, or bucket(TERM, WIDTH).
func parseKey(text string) (term, error) {
	arguments, ok := cutCall(text, "bucket")
	if !ok {
		return parseTerm(text)
	}
	errBucket := errors.New(`needs a field and a width above 0: "bucket(duration_ms,100)"`)
	parts := SplitNames([]string{arguments})
	t, err := parseTerm(parts[0])
	if err != nil || len(parts) != 2 {
		return t, errBucket
	}
	if t.field == "time" {
		return t, errors.New("is for numbers; --every groups by time")
	}
	unit, explicit := units.FieldUnit(t.field)
	number, duration := units.AppendNumber(nil, []byte(parts[1]), unit)
	width, err := strconv.ParseFloat(string(number), 64)
	if err != nil || width < 1e-100 {
		return t, errBucket
	}
	_, fraction, _ := strings.Cut(strconv.FormatFloat(width, 'f', -1, 64), ".")
	scale := math.Pow10(len(fraction))
	t.bucket = &bucketer{
		scaledWidth: math.Round(width * scale),
		scale:       scale,
		unitGuessed: duration && !explicit && t.unit == 0,
	}
	t.numeric = true
	return t, nil
}

func (b *bucketer) lowerEdge(n float64) float64 { return n * b.scaledWidth / b.scale }

// index returns the number of the interval that x is in.
func (b *bucketer) index(x float64) float64 {
	n := math.Floor(x * b.scale / b.scaledWidth)
	if b.lowerEdge(n+1) <= x {
		return n + 1
	} else if b.lowerEdge(n) > x {
		return n - 1
	}
	return n
}

// appendKey appends the lower edge of an interval.
func (b *bucketer) appendKey(dst []byte, n float64) []byte {
	edge := b.lowerEdge(n)
	if math.IsInf(edge, 0) {
		return append(dst, null...)
	}
	var text [32]byte
	return appendCanonical(dst, strconv.AppendFloat(text[:0], edge, 'g', -1, 64))
}
