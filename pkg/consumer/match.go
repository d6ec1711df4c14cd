package consumer

import (
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A matcher is the part of the filters that looks at a record. Who wrote it was asked before.
type matcher struct {
	cfg Config

	// The last answer for a logger: records of one logger often follow each other.
	logger string
	passes bool
}

func newMatcher(cfg Config) matcher {
	return matcher{cfg: cfg, passes: cfg.Filter.MatchLogger("")}
}

// line reports whether a line may pass, by its beginning: most are sorted out before they are parsed.
func (m *matcher) line(line []byte) bool {
	h, ok := jsonline.ScanHead(line)
	if !ok || record.Level(h.Level) < m.cfg.Filter.Level {
		return false
	}
	if m.logger != string(h.Logger) {
		m.logger = string(h.Logger)
		m.passes = m.cfg.Filter.MatchLogger(m.logger)
	}
	return m.passes
}

func (m *matcher) record(r record.Record) bool {
	if r.Time.Before(m.cfg.Since) {
		return false
	}
	for key, want := range m.cfg.Fields {
		if !r.Has(key, want) {
			return false
		}
	}
	return true
}
