//go:build !unix

package examples

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) {
	hermetic.TuneForManyProcesses()
	hermetic.Run(m.Run)
}
