package jsonline

import (
	"bytes"
	"cmp"
	"strconv"
)

// A Decimal is a number stored as its digits, so that integers of any length compare exactly.
type Decimal struct {
	sign              int    // -1, 0 or 1
	integer, fraction []byte // together, the digits without leading zeros; they alias the text
	exponent          int    // the absolute value is 0.digits * 10^exponent
}

// ParseDecimal parses a JSON number. It also accepts forms that users type: +5, 007, .5.
func ParseDecimal(text []byte) (Decimal, bool) {
	d, i := Decimal{sign: 1}, 0
	if len(text) > 0 && (text[0] == '-' || text[0] == '+') {
		i++
		if text[0] == '-' {
			d.sign = -1
		}
	}
	end := skipDigits(text, i)
	d.integer = text[i:end]
	if end < len(text) && text[end] == '.' {
		i, end = end+1, skipDigits(text, end+1)
		d.fraction = text[i:end]
	}
	if len(d.integer)+len(d.fraction) == 0 || end < len(text) && text[end]|' ' != 'e' {
		return Decimal{}, false
	}
	if end < len(text) {
		exponent, err := strconv.ParseInt(string(text[end+1:]), 10, 24)
		if err != nil {
			return Decimal{}, false
		}
		d.exponent = int(exponent)
	}
	d.integer = bytes.TrimLeft(d.integer, "0")
	d.exponent += len(d.integer)
	if len(d.integer) == 0 {
		rest := bytes.TrimLeft(d.fraction, "0")
		if len(rest) == 0 {
			return Decimal{}, true
		}
		d.exponent, d.fraction = d.exponent-len(d.fraction)+len(rest), rest
	}
	return d, true
}

// Compare returns -1, 0 or 1 as d is less than, equal to or greater than e.
func (d *Decimal) Compare(e *Decimal) int {
	if d.sign != e.sign {
		return cmp.Compare(d.sign, e.sign)
	}
	order := cmp.Compare(d.exponent, e.exponent)
	for i := 0; order == 0 && i < max(d.length(), e.length()); i++ {
		order = cmp.Compare(d.digit(i), e.digit(i))
	}
	return order * d.sign
}

// Append appends d as JSON in canonical form: equal numbers give the same text.
func (d *Decimal) Append(dst []byte) []byte {
	if d.sign < 0 {
		dst = append(dst, '-')
	}
	n := d.length()
	for n > 0 && d.digit(n-1) == '0' {
		n--
	}
	point := d.exponent
	if point > max(n, 21) || point < -5 {
		point = 1
	}
	for i := min(0, point-1); i < max(n, point); i++ {
		if i == point {
			dst = append(dst, '.')
		}
		dst = append(dst, d.digit(i))
	}
	if point != d.exponent {
		dst = strconv.AppendInt(append(dst, 'e'), int64(d.exponent-1), 10)
	}
	return dst
}

func (d *Decimal) length() int { return len(d.integer) + len(d.fraction) }

func (d *Decimal) digit(i int) byte {
	switch {
	case i < 0 || i >= d.length():
		return '0'
	case i < len(d.integer):
		return d.integer[i]
	}
	return d.fraction[i-len(d.integer)]
}

// EqualsText reports whether a JSON value equals text. It compares a string by its contents, a number by value, and anything else
// by its JSON.
func EqualsText(value []byte, text string) bool {
	if len(value) >= 2 && value[0] == '"' {
		return string(Unescape(value[1:len(value)-1])) == text
	}
	if number, ok := ParseDecimal(value); ok {
		want, ok := ParseDecimal(UnsafeBytes(text))
		return ok && number.Compare(&want) == 0
	}
	return len(value) > 0 && string(value) == text
}

// IsPlainNumber reports whether the text of a string is a decimal number, such as 12, -1.50, 007 or 1e-05. An exponent needs a sign
// or a point before it, because 12e345 is more likely a hash.
func IsPlainNumber(text []byte) bool {
	if _, ok := ParseDecimal(text); !ok {
		return false
	}
	return !bytes.ContainsAny(text, "eE") || bytes.ContainsAny(text[1:], ".+-")
}
