//go:build unix

// Package faults breaks what stands around the product, one thing at a time, and has the independent checker judge the log: of the
// records whose log call returned and that were not counted as dropped, none may be lost, written twice, out of order within its run,
// or torn. The simplest example is TestWorkerKilledUnderLoad. docs/concepts/guarantees.md has a table of all faults.
package faults

import (
	"context"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestMain(m *testing.M) { harness.Main(m.Run, programs) }

// guarded is a context that ends when something hangs.
func guarded() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), harness.Guard)
}
