// Package english makes the words of a message agree with its numbers.
package english

import "fmt"

type integer interface {
	~int | ~int64 | ~uint32 | ~uint64
}

// Plural returns one if n is 1, and otherwise many.
func Plural[N integer](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Count returns n with the words that agree with it: Count(1, "file is", "files are") is "1 file is".
func Count[N integer](n N, one, many string) string {
	return fmt.Sprintf("%d %s", n, Plural(n, one, many))
}
