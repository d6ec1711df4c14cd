package overview

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

const probeInterval = 2 * time.Second

// An Availability tracks which pages of a log answer, so that a view of the others need not fail or wait with them. It is
// safe for concurrent use.
type Availability struct {
	dirs []string

	mu      sync.Mutex
	errs    []error       // parallel to dirs; nil for a part that answers
	changed chan struct{} // closed and replaced when a part fails or returns
}

// allAvailable returns an Availability that probes nothing.
func allAvailable(dirs []string) *Availability {
	return &Availability{dirs: dirs, errs: make([]error, len(dirs)), changed: make(chan struct{})}
}

// ProbePages probes the URLs among dirs until ctx ends. Each counts as available until its first failure.
func ProbePages(ctx context.Context, dirs []string) *Availability {
	a := allAvailable(dirs)
	for i, dir := range dirs {
		if remote.IsURL(dir) {
			go a.probe(ctx, i)
		}
	}
	return a
}

func (a *Availability) probe(ctx context.Context, part int) {
	for backoff.Wait(ctx, probeInterval) {
		_, err := reader.Open(a.dirs[part])
		if remote.IsBusy(err) { // the view may hold one of the part's streams, and would give it up
			continue
		}
		a.mu.Lock()
		if (err == nil) != (a.errs[part] == nil) {
			close(a.changed)
			a.changed = make(chan struct{})
		}
		a.errs[part] = err
		a.mu.Unlock()
	}
}

// Parts is a snapshot of an Availability.
type Parts struct {
	Available []string // directories, and URLs with their tokens
	Missing   []string // URLs, without their tokens
	Err       error    // why those are missing
	changed   <-chan struct{}
}

// Parts returns the results of the latest probes.
func (a *Availability) Parts() Parts {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := Parts{Err: errors.Join(a.errs...), changed: a.changed}
	for i, dir := range a.dirs {
		if a.errs[i] == nil {
			p.Available = append(p.Available, dir)
		} else if name := remote.Name(dir); !slices.Contains(p.Missing, name) {
			p.Missing = append(p.Missing, name)
		}
	}
	return p
}

// Open opens the available parts as one log. It fails if all parts are missing.
func (p Parts) Open() (*reader.Log, error) {
	if len(p.Available) == 0 && p.Err != nil {
		return nil, p.Err
	}
	return reader.Open(p.Available...)
}

// Notes returns a note that names the missing parts, if there are any.
func (p Parts) Notes() []string {
	if len(p.Missing) == 0 {
		return nil
	}
	return []string{"shown without " + strings.Join(p.Missing, ", ") + ", which cannot be read"}
}

// UntilChange returns a context that also ends when the snapshot is out of date.
func (p Parts) UntilChange(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-p.changed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
