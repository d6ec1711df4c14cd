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
			line := at(0, fmt.Sprintf(`%q,"logger":%q,"msg":%q`, c.level, logger, msg), "a", "w1", "R")
			if got := endingOf(c.level, line).failure; got != c.want {
				t.Errorf("%s: got %q, want %q", line, got, c.want)
			}
		}
	}
}
