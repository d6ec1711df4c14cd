//go:build unix

package commands

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestLogsPassesOnRecordsWhileItsPipeIsOpen(t *testing.T) {
	t.Parallel()
	p := startProgram(t, t.TempDir(), nil, "logs", "-")
	p.Send("2026-05-04T08:00:00Z ERROR queue is full")
	harness.Until(t, "the record", func() bool { return strings.Contains(p.Stdout(), "queue is full") })
	p.CloseInput()
	p.WaitOK()
}
