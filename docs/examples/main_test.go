//go:build unix

package examples

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }
