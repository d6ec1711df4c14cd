package embedded

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// Publisher is a publisher in this process: for the master's own records, or for
// what it reads of a worker that does not publish itself. The same name gives the
// same publisher; Close closes it.
//
// With a console handler, a log call at level error or above returns when the console has the record, or after a
// second: the process may exit next, and the collector with it.
func (m *Master) Publisher(name string) (*publisher.Publisher, error) {
	return m.publisher(name, publisher.Config{})
}

// publisher takes from cfg what is not the master's to decide.
func (m *Master) publisher(name string, cfg publisher.Config) (*publisher.Publisher, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closing {
		return nil, fmt.Errorf("make publisher: %w", ErrClosed)
	}
	if p := m.publishers[name]; p != nil {
		return p, nil
	}
	cfg = m.cfg.publisher(name, cfg)
	cfg.NATS = m.inProcess(m.cfg.App + "/" + name)
	cfg.BufferDir = m.state.buffer() // a master that is killed leaves it to its successor
	if m.cfg.hasConsole() {
		show := &showErrors{m: m, name: name}
		cfg.AfterError = show.wait
	}
	p, err := publisher.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("make publisher %q: %w", name, err)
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

const (
	// showTimeout is how long a log call waits for its error to be on the console.
	showTimeout = time.Second

	// showPause is how long none waits after a timeout: a blocked console or a full disk must not stop the program.
	showPause = 30 * time.Second
)

// showErrors gets the errors of a publisher in this process onto the console before the process can exit.
type showErrors struct {
	m      *Master
	name   string
	failed atomic.Pointer[time.Time]
}

func (s *showErrors) wait() {
	p := s.m.openPublisher(s.name)
	if at := s.failed.Load(); p == nil || at != nil && time.Since(*at) < showPause {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), showTimeout)
	defer cancel()
	if p.Flush(ctx) == nil && s.m.collector.CatchUp(ctx) == nil {
		_ = s.m.collector.FlushConsole(ctx)
	}
	if ctx.Err() != nil {
		now := time.Now()
		s.failed.Store(&now)
	}
}
