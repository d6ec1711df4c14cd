//go:build unix

package harness

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// EachDelivery runs a test in both delivery modes, in parallel with other tests, since most of them mostly wait. The short suite
// uses direct delivery only. A test whose fault has a different effect in each mode uses its own table.
func EachDelivery(t *testing.T, test func(t *testing.T, delivery string)) {
	t.Helper()
	t.Parallel()
	for _, delivery := range long.Deliveries() {
		t.Run(delivery, func(t *testing.T) {
			t.Parallel()
			test(t, delivery)
		})
	}
}

// EachDeliverySerial is EachDelivery without parallelism, for tests that measure CPU time or use the machine's loop devices.
func EachDeliverySerial(t *testing.T, test func(t *testing.T, delivery string)) {
	t.Helper()
	for _, delivery := range long.Deliveries() {
		t.Run(delivery, func(t *testing.T) { test(t, delivery) })
	}
}
