package settings

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// Size is a number of bytes, written 4096, 256KiB, 100MiB or 1.5GiB. KB, MB and GB are powers of 1000. K, M, G and Ki, Mi,
// Gi are the same as KiB, MiB and GiB. Units are case-insensitive.
type Size int64

// Units of Size.
const (
	KiB Size = 1 << 10
	MiB Size = 1 << 20
	GiB Size = 1 << 30
	TiB Size = 1 << 40
)

var sizeUnits = map[string]float64{
	"": 1, "b": 1,
	"k": 1 << 10, "ki": 1 << 10, "kib": 1 << 10, "kb": 1e3,
	"m": 1 << 20, "mi": 1 << 20, "mib": 1 << 20, "mb": 1e6,
	"g": 1 << 30, "gi": 1 << 30, "gib": 1 << 30, "gb": 1e9,
	"t": 1 << 40, "ti": 1 << 40, "tib": 1 << 40, "tb": 1e12,
}

var errSize = errors.New("not a size: a number of bytes, or a number with KiB, MiB or GiB")

// ParseSize parses a size. It is an error if the size is negative or does not fit in 63 bits. A fraction of a byte is
// dropped.
func ParseSize(text string) (Size, error) {
	text = strings.TrimSpace(text)
	digits := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ")
	unit, ok := sizeUnits[strings.ToLower(strings.TrimSpace(text[len(digits):]))]
	if !ok || digits == "" || strings.Trim(digits, "0123456789.") != "" {
		return 0, errSize
	}
	if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
		if n > math.MaxInt64/int64(unit) {
			return 0, errors.New("too large")
		}
		return Size(n * int64(unit)), nil
	}
	f, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return 0, errSize
	}
	if f*unit >= math.MaxInt64 {
		return 0, errors.New("too large")
	}
	return Size(f * unit), nil
}

// String uses the largest unit that leaves a whole number: 16MiB, 1536KiB, 1000.
func (s Size) String() string {
	if s != 0 {
		for _, u := range []struct {
			size Size
			name string
		}{{TiB, "TiB"}, {GiB, "GiB"}, {MiB, "MiB"}, {KiB, "KiB"}} {
			if s%u.size == 0 {
				return strconv.FormatInt(int64(s/u.size), 10) + u.name
			}
		}
	}
	return strconv.FormatInt(int64(s), 10)
}
