package main

import (
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cmdref"
)

func TestCommandReferenceIsCurrent(t *testing.T) {
	cmdref.Test(t, "../../docs/commands.md", newRootCommand())
}
