//go:build unix

// Package repo checks the repository itself: imports, code style, file maps, and the links and commands of the manual.
package repo

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }
