package publisher

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/pkg/record"
)

func init() {
	bridge.IntakeOf = func(p any) bridge.Intake { return &intakeAdapter{run: p.(*Publisher).current()} }
	bridge.TaskReporterOf = func(p any) bridge.TaskReporter { return &intakeAdapter{run: p.(*Publisher).current()} }
	bridge.LogPanicWithTasks = logMasterPanicWithTasks
	bridge.LogMainError = func(p any, err error) bool { return p.(*Publisher).logMainError(err) }
	bridge.SwapDefault = func(p any) func() { return swapDefault(p.(*Publisher).current()) }
	bridge.IsClosed = func(p any) bool { return p.(*Publisher).current().closed.Load() }
	bridge.HasLoggedPanic = func(p any) bool { return p.(*Publisher).current().panicLogged.Load() }
	bridge.MarkWrapperConfig = func(cfg any) { cfg.(*Config).isWrapper = true }
}

// intakeAdapter implements [bridge.Intake] and [bridge.TaskReporter].
type intakeAdapter struct {
	run *run

	lastFilteredStderr atomic.Pointer[encode.Line] // for EmitLastFilteredStderr
}

func (in *intakeAdapter) Emit(l *encode.Line, attrs []slog.Attr) {
	switch {
	case !in.run.isFiltered(l):
		if l.Level() >= record.Error {
			in.setLastFilteredStderr(nil) // this record gives the reason
		}
		in.run.addDefaultAttrs(l, attrs)
		in.run.handle.acceptWithoutFlush(l)
	case string(l.Logger()) == "stderr":
		in.run.addDefaultAttrs(l, attrs)
		l.CloneKeys()
		in.setLastFilteredStderr(l)
	default:
		l.Free()
	}
}

func (in *intakeAdapter) setLastFilteredStderr(l *encode.Line) {
	if last := in.lastFilteredStderr.Swap(l); last != nil {
		last.Free()
	}
}

func (in *intakeAdapter) EmitLastFilteredStderr() {
	if l := in.lastFilteredStderr.Swap(nil); l != nil {
		in.run.handle.acceptWithoutFlush(l)
	}
}

func (in *intakeAdapter) MaxRecord() int { return in.run.cfg.MaxRecord }

func (in *intakeAdapter) CloseTimeout() time.Duration { return in.run.cfg.CloseTimeout }

func (in *intakeAdapter) DrainAtClose() { in.run.leftovers.atClose.Store(true) }

func (in *intakeAdapter) CloseTimedOut() bool {
	select {
	case <-in.run.abort:
		return true
	default:
		return false
	}
}

func (in *intakeAdapter) ConnectionError() error { return in.run.connectionError() }

func (in *intakeAdapter) BufferPath() string {
	if in.run.ring == nil {
		return ""
	}
	return in.run.ring.Path()
}

func (in *intakeAdapter) WatchWarnings(watch func(record.Level, []byte)) { in.run.onWarning = watch }

func (in *intakeAdapter) WatchExit(watch func(status *int)) { in.run.exit.watch.Store(&watch) }

func (in *intakeAdapter) WatchLevels(watch func(map[string]record.Level) string) {
	r := &in.run.remoteLevels
	r.mu.Lock()
	defer r.mu.Unlock()
	r.onChange = func() string { return watch(in.run.levels.table().byLogger) }
	r.onChange()
}

func (in *intakeAdapter) SetTaskSource(open func() map[int]task.Table) {
	in.run.sendLoop.taskAnswers.source.Store(&open)
}

func (in *intakeAdapter) StuckAfter() time.Duration { return in.run.cfg.StuckAfter }

func (in *intakeAdapter) WarnStuck(fields []slog.Attr) { in.run.warnStuck(fields) }
