package embedded

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// showTimeout is how long a log call waits for its error to be on the console.
	showTimeout = time.Second

	// showPause is how long none waits after a timeout: a blocked console or a full disk must not stop the program.
	showPause = 30 * time.Second

	// The wait is a round trip through the collector, so each place in the program gets showBurst of them, then one in
	// showEvery. The error with which a program gives up comes from another place than those of its loop, and still waits.
	showBurst = 10
	showEvery = time.Second

	// maxPlaces bounds the places that are remembered.
	maxPlaces = 1024
)

// showErrors gets the errors of a publisher in this process onto the console before the process can exit.
type showErrors struct {
	m      *Master
	name   string
	failed atomic.Pointer[time.Time]

	mu    sync.Mutex
	spent map[callSite]time.Time // when its allowance is whole again
}

// A callSite is the call stack of a log call, deep enough to reach through a logging library into the program.
type callSite [24]uintptr

func (s *showErrors) wait() {
	var from callSite
	runtime.Callers(2, from[:])
	if at := s.failed.Load(); at != nil && time.Since(*at) < showPause || !s.allow(from, time.Now()) {
		return
	}
	p := s.m.openPublisher(s.name)
	if p == nil || !s.m.mode().hasConsole() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.m.showTimeout)
	defer cancel()
	if p.Flush(ctx) == nil {
		_ = s.m.mode().catchUp(ctx)
	}
	if ctx.Err() != nil {
		now := time.Now()
		s.failed.Store(&now)
	}
}

// allow takes one wait from a call site's allowance.
func (s *showErrors) allow(from callSite, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	debt := max(s.spent[from].Sub(now), 0) + showEvery
	if debt > showBurst*showEvery {
		return false
	}
	if s.spent == nil || len(s.spent) > maxPlaces {
		s.spent = map[callSite]time.Time{}
	}
	s.spent[from] = now.Add(debt)
	return true
}
