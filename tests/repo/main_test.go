//go:build unix

// Package repo checks the repository itself: imports, code style, file maps, and the links and commands of the manual.
package repo

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }
