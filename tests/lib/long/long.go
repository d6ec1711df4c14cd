// Package long selects how thorough the tests are. The default short suite takes a few minutes for all packages.
// tests/README.md says what each tier covers.
//
//	TEST_LONG=1 go test -tags integration -timeout 0 ./...
//
// runs everything, with the number of rounds required before a release. It is an environment variable because go test
// rejects a flag that any of the packages does not define.
package long

import (
	"os"
	"strconv"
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

// Costly skips a test that would use much of the short suite's time, unless CI is set, as it is in .ci/run.
func Costly(t testing.TB) {
	t.Helper()
	if !Thorough() {
		t.Skip("takes long: with CI=true, as .ci/run has it, or with TEST_LONG=1")
	}
}

// Full skips a test that is too slow for .ci/run, or that depends on races inside another program, unless TEST_FULL is set,
// as it is in .ci/full.
func Full(t testing.TB) {
	t.Helper()
	if !Wanted() && os.Getenv("TEST_FULL") == "" {
		t.Skip("with TEST_FULL=1, as .ci/full has it, or with TEST_LONG=1")
	}
}

// Thorough reports whether any tier above the default was asked for.
func Thorough() bool { return Wanted() || os.Getenv("CI") != "" || os.Getenv("TEST_FULL") != "" }

// Deliveries returns the delivery modes for a test that is not specific to one: by default only direct.
func Deliveries() []string {
	if Thorough() {
		return []string{"direct", "stream"}
	}
	return []string{"direct"}
}

// Sample returns the size of a sweep, such as its number of seeds: sample by default, and all when Costly tests run. The sample
// must reach each kind of fault that the sweep checks for.
func Sample[V any](sample, all V) V {
	if Thorough() {
		return all
	}
	return sample
}

// Seed returns the default of a random test's seed flag: TEST_SEED, which .ci/full derives from the date, or else 1.
func Seed() uint64 {
	text := os.Getenv("TEST_SEED")
	if text == "" {
		return 1
	}
	seed, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		panic("TEST_SEED must be a whole number: " + err.Error())
	}
	return seed
}

// Or returns short, or long in the long run.
func Or[V any](short, long V) V {
	if Wanted() {
		return long
	}
	return short
}
