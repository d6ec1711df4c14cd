// Package long tells tests how much time they may take. By default each promise is shown once, in three minutes for all packages;
//
//	TEST_LONG=1 go test -timeout 0 ./...
//
// runs everything, with as many rounds as have to be seen before a release. It is a variable and not a flag because go test
// refuses a flag that one of the packages does not know.
package long

import (
	"os"
	"testing"
)

// Wanted reports whether the long run was asked for.
func Wanted() bool { return os.Getenv("TEST_LONG") != "" }

// Only skips a test that is left out of the short run.
func Only(t testing.TB) {
	t.Helper()
	if !Wanted() {
		t.Skip("only with TEST_LONG=1")
	}
}

// Costly skips a test that takes a good part of the three minutes, unless CI is set, as .ci/run has it.
func Costly(t testing.TB) {
	t.Helper()
	if !thorough() {
		t.Skip("takes long: with CI=true, as .ci/run has it, or with TEST_LONG=1")
	}
}

// Full skips a test that is too slow for .ci/run, or that depends on races inside another program, unless TEST_FULL is set, as
// .ci/full has it.
func Full(t testing.TB) {
	t.Helper()
	if !Wanted() && os.Getenv("TEST_FULL") == "" {
		t.Skip("with TEST_FULL=1, as .ci/full has it, or with TEST_LONG=1")
	}
}

func thorough() bool { return Wanted() || os.Getenv("CI") != "" || os.Getenv("TEST_FULL") != "" }

// Deliveries are the kinds of delivery that a test of something else goes through: by default direct alone.
func Deliveries() []string {
	if thorough() {
		return []string{"direct", "stream"}
	}
	return []string{"direct"}
}

// Stride is the step of a loop through all bytes or calls: n by default, 1 where Costly tests run.
func Stride(n int) int {
	if thorough() {
		return 1
	}
	return n
}

// Or returns short, or long in the long run.
func Or[V any](short, long V) V {
	if Wanted() {
		return long
	}
	return short
}
