package publisher

import (
	"log/slog"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/worker/intake"
	"github.com/logbraid/logbraid/pkg/record"
)

func init() { intake.Of = func(p any) intake.Intake { return inside{p.(*Publisher)} } }

// inside implements [intake.Intake].
type inside struct{ p *Publisher }

func (in inside) Emit(l *encode.Line, attrs []slog.Attr) {
	if in.p.admitLine(l, attrs) {
		in.p.emit(l)
	}
}

func (in inside) MaxRecord() int { return in.p.cfg.MaxRecord }

func (in inside) BufferPath() string {
	if in.p.ring == nil {
		return ""
	}
	return in.p.ring.Path()
}

func (in inside) WatchLevels(watch func(map[string]record.Level) string) {
	r := &in.p.remote
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watch = func() string { return watch(in.p.levels.table().names) }
	r.watch()
}
