package overview

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestFailureIsTheSameWhereverTheLogIs(t *testing.T) {
	for _, c := range []struct {
		level                 record.Level
		worker, command, want string
	}{
		{record.Error, "worker failed", "command failed", "failed"},
		{record.Error, "worker failed to start", "command failed to start", "failed"},
		{record.Fatal, "worker killed", "command failed", "killed"},
		{record.Warn, "worker ended by signal", "command failed", ""},
	} {
		for logger, msg := range map[string]string{"logbraid": c.worker, "exec": c.command} {
			line := exitLine(fmt.Sprintf(`%q,"logger":%q,"msg":%q`, c.level, logger, msg))
			if got := endingOf(c.level, line).failure; got != c.want {
				t.Errorf("%s: got %q, want %q", line, got, c.want)
			}
		}
	}
}

func exitLine(fromLevel string) []byte {
	return []byte(`{"time":"2026-01-02T03:04:05.000000000Z","level":` + fromLevel + `,"app":"a","worker":"w1","run":"R","seq":1}`)
}
