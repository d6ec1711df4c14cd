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
	bridge.Of = func(p any) bridge.Publisher { return &intakeAdapter{run: p.(*Publisher).current()} }
	bridge.MarkWrapperConfig = func(cfg any) { cfg.(*Config).isWrapper = true }
}

// intakeAdapter implements [bridge.Publisher].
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

func (in *intakeAdapter) IsClosed() bool { return in.run.closed.Load() }

func (in *intakeAdapter) PromiseClose() { in.run.promiseClose() }

func (in *intakeAdapter) SwapDefault() (restore func()) { return swapDefault(in.run) }

func (in *intakeAdapter) LogMainError(err error) bool { return in.run.handle.logMainError(err) }

func (in *intakeAdapter) HasLoggedPanic() bool { return in.run.panicLogged.Load() }
