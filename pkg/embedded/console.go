package embedded

import (
	"cmp"
	"io"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/guard"
	kinds "github.com/logbraid/logbraid/internal/config/handler"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// A localConsole stands in for a console handler while the collector is in another process. Master.consoleMu guards its use.
type localConsole struct {
	matcher    *filter.Matcher
	appendText func(dst, line []byte) []byte
}

// localConsoles returns a localConsole for each console handler.
func (c Config) localConsoles() (consoles []localConsole) {
	for _, url := range handlerurl.WithDefaults(c.Dir, c.Handlers) {
		h, _ := handlerurl.Parse(url) // already validated
		if h.TargetKind() == kinds.TargetStdio {
			matcher := filter.NewMatcher(filter.Filter{Filter: h.Filter, Expr: h.Expr})
			consoles = append(consoles, localConsole{matcher, h.NewTextAppender(false)})
		}
	}
	return consoles
}

func (c localConsole) accepts(line []byte) bool {
	passes := true // also after a panic
	_ = guard.Run(func() { passes = c.matcher.Match(line) })
	return passes
}

// printToConsole prints a record on standard error, as the text of the first console that accepts it.
func (m *Master) printToConsole(consoles []localConsole, id record.Identity, body []byte) {
	var out io.Writer = os.Stderr
	if m.stderrGoesToOwnLog() {
		out = publisher.Unlogged(os.Stderr)
	}
	line := wire.AppendSeqEnd(wire.AppendTrailer(slices.Clone(body), id), 0)
	line = line[:len(line)-len("\n")]
	m.consoleMu.Lock()
	defer m.consoleMu.Unlock()
	for _, c := range consoles {
		if c.accepts(line) {
			_, _ = cmp.Or(m.cfg.ConsoleErr, out).Write(c.appendText(nil, line))
			return
		}
	}
}
