package collector

import (
	"strings"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// outputs describes the file handlers for the directory's readers.
func (p *plan) outputs() []layout.Output {
	var outputs []layout.Output
	log := handlerurl.LogFor(p.handlers, record.Trace)
	for i, h := range p.handlers {
		if h.WritesFiles() {
			outputs = append(outputs, layout.Output{
				Path: h.Place, JSON: h.Format == "json", Filter: describeFilter(h.Filter), Main: i == log && h.Covers(record.Panic),
				Retention: h.Files.Retains(),
			})
		}
	}
	return outputs
}

// describeFilter writes a filter as a handler URL has it.
func describeFilter(f record.Filter) string {
	var options []string
	if f.Level > record.Trace {
		options = append(options, "level="+f.Level.String())
	}
	add := func(name string, patterns []string) {
		if len(patterns) > 0 {
			options = append(options, name+"="+strings.Join(patterns, ","))
		}
	}
	add("logger", f.Loggers)
	add("app", f.Apps)
	add("worker", f.Workers)
	return strings.Join(options, "&")
}

// retention has the options of each file handler, by its path.
func (p *plan) retention() map[string]logdir.FileOptions {
	options := map[string]logdir.FileOptions{}
	for _, h := range p.handlers {
		if h.WritesFiles() {
			options[h.Place] = h.Files
		}
	}
	return options
}
