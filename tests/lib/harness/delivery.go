//go:build unix

package harness

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// Both runs a test in both deliveries, at the same time as others, since most of them mostly wait. The short run takes direct delivery
// alone. A test whose fault means something else in one of them has a table of its own.
func Both(t *testing.T, test func(t *testing.T, delivery string)) {
	t.Helper()
	t.Parallel()
	for _, delivery := range long.Deliveries() {
		t.Run(delivery, func(t *testing.T) {
			t.Parallel()
			test(t, delivery)
		})
	}
}

// InTurn is Both, one after the other: for what measures processor time, or takes hold of the machine's loop devices.
func InTurn(t *testing.T, test func(t *testing.T, delivery string)) {
	t.Helper()
	for _, delivery := range long.Deliveries() {
		t.Run(delivery, func(t *testing.T) { test(t, delivery) })
	}
}
