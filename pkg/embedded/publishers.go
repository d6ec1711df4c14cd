package embedded

import (
	"fmt"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// Publisher returns a publisher in this process: for the master's own records, or for output that it reads from a
// worker that does not publish itself. The same name returns the same publisher. [Master.Close] closes it.
//
// With a console handler, a log call at level error or above returns when the console has the record, or after a
// second: the process may exit next, and the collector with it. In a burst of errors from one call site the first ten
// wait, then one a second.
func (m *Master) Publisher(name string) (*publisher.Publisher, error) {
	return m.publisher(name, publisher.Config{})
}

// publisher takes from cfg what is not the master's to decide.
func (m *Master) publisher(name string, cfg publisher.Config) (*publisher.Publisher, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing {
		return nil, fmt.Errorf("create publisher: %w", ErrClosed)
	}
	if p := m.publishers[name]; p != nil {
		return p, nil
	}
	cfg = m.cfg.publisher(name, cfg)
	cfg.Job = m.job
	var err error
	cfg.NATS, err = m.mode().connection(name)
	if err != nil {
		return nil, fmt.Errorf("create publisher %q: %w", name, err)
	}
	cfg.BufferDir = m.state.buffer() // a master that is killed leaves it to its successor
	if m.cfg.hasConsole() {
		show := &showErrors{m: m, name: name}
		cfg.AfterError = show.wait
	}
	p, err := publisher.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("create publisher %q: %w", name, err)
	}
	m.publishers[name] = p
	return p, nil
}

// openPublisher is what Publisher gave for the name, or nil.
func (m *Master) openPublisher(name string) *publisher.Publisher {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.publishers[name]
}
