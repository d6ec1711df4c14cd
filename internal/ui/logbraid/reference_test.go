package logbraid

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/cmdref"
)

//go:generate go test . -run TestCommandReference -update

func TestCommandReferenceIsCurrent(t *testing.T) {
	cmdref.Test(t, "../../../docs/reference/commands.md", Command())
}
