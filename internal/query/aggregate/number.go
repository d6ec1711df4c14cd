package aggregate

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// readShortNumber parses a JSON number with no exponent and up to 19 significant digits, which covers nearly all. It gives
// the same result as strconv.ParseFloat in a third of the time. It returns false for any other number.
func (v *value) readShortNumber(raw []byte) bool {
	var digits uint64
	var sign uint64
	if raw[0] == '-' {
		sign = 1
	}
	i := int(sign)
	for ; i < len(raw) && raw[i]-'0' <= 9 && digits < 1e18; i++ {
		digits = 10*digits + uint64(raw[i]-'0')
	}
	number, scale := 0.0, len(raw)-i-1
	switch {
	case i == len(raw):
		number, v.magnitude, v.isInteger = float64(digits), digits, true
	case raw[i] != '.' || scale >= len(powersOf5):
		return false
	default:
		for i++; i+8 <= len(raw) && digits < 1e11; i += 8 {
			eight, ok := parseEightDigits(binary.LittleEndian.Uint64(raw[i:]))
			if !ok {
				return false
			}
			digits = 1e8*digits + eight
		}
		for ; i < len(raw); i++ {
			if raw[i]-'0' > 9 || digits >= 1e18 {
				return false
			}
			digits = 10*digits + uint64(raw[i]-'0')
		}
		number = divideByPowerOf10(digits, scale)
	}
	v.number, v.isNumber = math.Float64frombits(math.Float64bits(number)|sign<<63), true
	return true
}

// parseEightDigits parses eight ASCII digits at once (SWAR): it combines adjacent digits, then pairs, then fours. The first digit
// is the lowest byte.
func parseEightDigits(x uint64) (n uint64, ok bool) {
	const each = 0x0101010101010101
	ok = ((x-each*'0')|(x+each*(0x7f-'9')))&(each*0x80) == 0
	x -= each * '0'
	x = (x*10 + x>>8) & 0x00ff00ff00ff00ff
	x = (x*100 + x>>16) & 0x0000ffff0000ffff
	return (x*10000 + x>>32) & 0xffffffff, ok
}

// divideByPowerOf10 returns n/10^power, correctly rounded: the quotient has at least 62 bits, and the lowest is a sticky bit
// for the remainder.
func divideByPowerOf10(n uint64, power int) float64 {
	divisor := powersOf5[power]
	a, b := bits.LeadingZeros64(n|1), bits.LeadingZeros64(divisor)
	quotient, rest := bits.Div64(n<<a>>2, n<<a<<62, divisor<<b)
	return float64(int64(quotient|min(rest, 1))) * math.Float64frombits(uint64(1023-62-a+b-power)<<52)
}

// powersOf5 holds the powers of 5 that fit in 64 bits.
var powersOf5 = func() (powers [28]uint64) {
	powers[0] = 1
	for i := 1; i < len(powers); i++ {
		powers[i] = 5 * powers[i-1]
	}
	return powers
}()
