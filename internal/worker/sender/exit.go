package sender

import (
	"context"
	"log/slog"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// reportExit logs what the owner of a leftover could not know when it announced its exit: that the exit took place, and
// which tasks were still open then.
func (s *Sender) reportExit(ctx context.Context, run Run) error {
	policy := s.ring.UnclosedPolicy()
	announced := policy == ring.UnclosedIsExit || policy == ring.UnclosedIsFatalExit
	if !announced || !run.Closed || run.Crash != "" {
		return nil
	}
	var lines []*encode.Line
	at := timeOfDeath(s.ring)
	if policy == ring.UnclosedIsFatalExit {
		exit := ending.ExitRecord(record.Info, nil)
		exit.Fields = append(exit.Fields, slog.String(wire.DeadRunKey, run.Run), slog.Bool(wire.FatalExitKey, true))
		lines = append(lines, exit.On(run.Host).Line(at))
	}
	lines = append(lines, readTasks(s.ring, run).CutShortRecords(run.Host, run.PID, at, record.Warn)...)
	if len(lines) == 0 {
		return nil
	}
	return s.sendAboutRun(ctx, DeathRunID(run.Run), lines...)
}
