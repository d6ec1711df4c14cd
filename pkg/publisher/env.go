package publisher

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// A process has one publisher, however many of its parts ask for it.
//
// Close cannot know whether another Close will follow: a library may call FromEnv and never Close. So
// each Close ends the run, and the log is complete if the process exits then. If a caller of FromEnv is
// left and logs again, its records go to a successor with a new run.
var ofProcess struct {
	sync.Mutex
	pub  *Publisher
	root atomic.Pointer[Logger] // of the package-level functions

	implicit atomic.Bool // they have started the publisher, so a Close comes from another caller
}

// sharing is the state of a publisher that FromEnv has returned. It changes under ofProcess.
type sharing struct {
	users     atomic.Int64              // calls of FromEnv that no Close has matched
	owned     atomic.Bool               // by the caller of SetDefault
	successor atomic.Pointer[Publisher] // once closed; this publisher is one of its users
	adopter   atomic.Pointer[Publisher] // takes the records of a publisher without a server
}

// FromEnv returns the process's publisher. The first call starts it with the settings of the environment: the LOGBRAID_
// variables, falling back to NATS_URL and the like. Later calls return the same publisher until it is closed. The error
// lists every problem. The publisher's own warnings go to standard error.
//
// A library may call FromEnv and Close without silencing its host: as long as there were more calls of
// FromEnv than of Close, the next record starts a new run.
func FromEnv() (*Publisher, error) {
	ofProcess.Lock()
	defer ofProcess.Unlock()
	p, err := fromEnvLocked()
	if err == nil {
		p.shared.users.Add(1)
	}
	return p, err
}

func fromEnvLocked() (*Publisher, error) {
	last := ofProcess.pub
	if last != nil && !last.closed.Load() {
		return last, nil
	}
	cfg, err := ConfigFromEnv(nil)
	if err != nil {
		return nil, err
	}
	cfg.Diagnostics, cfg.ofProcess = warningsTo(stderr()), true
	if last != nil && last.console == nil {
		cfg.predecessor = last.finished
	}
	p, err := New(cfg)
	if err != nil {
		return nil, err
	}
	if p.console != nil && last == nil && cfg.noServer == nil {
		p.Logger(wire.OwnLogger).Info("no NATS server is configured (LOGBRAID_NATS_URL): records go to this console only")
	}
	ofProcess.pub = p
	if root := ofProcess.root.Load(); root == nil || root.pub.shared.users.Load() == 0 {
		ofProcess.root.Store(p.Logger(""))
	}
	return p, nil
}

func warningsTo(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// SetDefault makes p the process's publisher: the one that [FromEnv] and [Default] return and that the
// package-level functions use. If FromEnv has returned a publisher without a server before, its records go
// to p as well.
//
// The caller still owns p: for each FromEnv that returns p, one Close only flushes. After SetDefault(nil) the next
// Close closes p, even if it is still in use.
func SetDefault(p *Publisher) {
	ofProcess.Lock()
	defer ofProcess.Unlock()
	last := ofProcess.pub
	if last == p {
		return
	}
	if last != nil && last.shared.owned.Swap(false) {
		last.shared.users.Store(0)
	}
	ofProcess.implicit.Store(false)
	ofProcess.pub = p
	if p == nil {
		return
	}
	p.shared.adopter.Store(nil)
	p.shared.owned.Store(!p.cfg.ofProcess)
	ofProcess.root.Store(p.Logger(""))
	replacesConsole := last != nil && last.console != nil && last.cfg.ofProcess
	if replacesConsole && !p.cfg.ofProcess {
		last.shared.adopter.Store(p)
		p.remote.share(last)
	}
}

// lendDefault makes p the process's publisher until restore is called. Unlike SetDefault it can be undone: the present one
// keeps its users, and if there is none, there is none afterwards.
func lendDefault(p *Publisher) (restore func()) {
	ofProcess.Lock()
	defer ofProcess.Unlock()
	last, root, implicit := ofProcess.pub, ofProcess.root.Swap(p.Logger("")), ofProcess.implicit.Swap(false)
	ofProcess.pub = p
	p.shared.owned.Store(true)
	if last != nil && last.console != nil && last.cfg.ofProcess {
		last.shared.adopter.Store(p) // until p is closed
	}
	return func() {
		ofProcess.Lock()
		defer ofProcess.Unlock()
		p.shared.owned.Store(false)
		p.shared.users.Store(0)
		ofProcess.pub = last
		ofProcess.root.Store(root)
		ofProcess.implicit.Store(implicit)
	}
}

// Default returns the process's publisher, and starts it as [FromEnv] does if there has been none. If
// the settings are invalid it reports that, and returns a publisher that writes to standard error.
func Default() *Publisher { return root().pub }

func root() *Logger {
	if l := ofProcess.root.Load(); !needsStart(l) {
		return l
	}
	ofProcess.Lock()
	defer ofProcess.Unlock()
	if needsStart(ofProcess.root.Load()) {
		p, err := fromEnvLocked()
		if err != nil {
			warningsTo(stderr()).Error("cannot start the publisher: records go to standard error", "error", err)
			p, _ = New(Config{}) // the zero Config is valid
		}
		ofProcess.root.Store(p.Logger(""))
		ofProcess.implicit.Store(true)
	}
	return ofProcess.root.Load()
}

// needsStart reports whether the package-level functions have no publisher yet, or a library has closed the one that
// they started.
func needsStart(root *Logger) bool {
	if root == nil {
		return true
	}
	return root.pub.closed.Load() && ofProcess.implicit.Load() && root.pub.shared.users.Load() == 0
}

// current returns the publisher that has taken p's latest records.
func (p *Publisher) current() *Publisher {
	if next := p.shared.successor.Load(); next != nil {
		return next
	}
	if next := p.shared.adopter.Load(); next != nil && !next.closed.Load() {
		return next
	}
	return p
}

// receiver returns the publisher that takes p's next record. It starts a successor if one is due.
func (p *Publisher) receiver() *Publisher {
	if now := p.current(); !now.closed.Load() || p.shared.users.Load() == 0 {
		return now
	}
	ofProcess.Lock()
	defer ofProcess.Unlock()
	if now := p.current(); !now.closed.Load() || p.shared.users.Load() == 0 {
		return now
	}
	next, err := fromEnvLocked()
	if err != nil {
		p.logError("cannot restart the publisher: records go to standard error", err)
		p.shared.users.Store(0)
		return p
	}
	next.shared.users.Add(1)
	next.remote.share(p)
	if last := p.shared.successor.Swap(next); last != nil {
		last.leaveLocked()
	}
	return next
}

// leaveLocked takes one user away, and reports whether there was one.
func (p *Publisher) leaveLocked() bool {
	if p.shared.users.Load() == 0 {
		return false
	}
	p.shared.users.Add(-1)
	return true
}

// release is Close by one of p's users.
func (p *Publisher) release(ctx context.Context) error {
	ofProcess.Lock()
	left := p.leaveLocked()
	borrowed := left && p.shared.owned.Load()
	next := p.shared.successor.Swap(nil)
	now := ofProcess.pub
	leftClosed := left && p.closed.Load()
	otherRun := now != nil && now != next
	if leftClosed && otherRun && !now.closed.Load() {
		// Another caller has started the process's current run, and may never end it.
		if next != nil {
			next.leaveLocked()
		}
		next = now
		next.shared.users.Add(1)
	}
	ofProcess.Unlock()
	if next != nil {
		return next.release(ctx)
	}
	ctx, cancel := p.closeContext(ctx)
	defer cancel()
	if !borrowed {
		return p.close(ctx)
	}
	err := p.Flush(ctx)
	if err != nil {
		p.rescue() // the process may end now
	}
	return err
}
