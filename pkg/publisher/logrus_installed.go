package publisher

import (
	"runtime"
	"sync"
	"weak"

	"github.com/sirupsen/logrus"
)

// logrusState tracks the logrus loggers on which a publisher is installed. It keeps none alive, because a program may
// make one for each request. A hook lives for as long as a logger's hooks, formatter or output refer to it.
type logrusState struct {
	mu        sync.Mutex // held while a logger is installed, or its level is set
	installed sync.Map   // weak.Pointer[logrus.Logger] to weak.Pointer[logrusHook]
}

// add tracks h until it is garbage. It must not visit the other hooks: a weak pointer that is read during a collection
// keeps its target alive.
func (s *logrusState) add(h *logrusHook) {
	logger, hook := weak.Make(h.logger), weak.Make(h)
	s.installed.Store(logger, hook)
	runtime.AddCleanup(h, func(state weak.Pointer[logrusState]) { // weak, because Diagnostics may lead back to h
		if s := state.Value(); s != nil {
			s.installed.CompareAndDelete(logger, hook)
		}
	}, weak.Make(s))
}

func (s *logrusState) hooks() (hooks []*logrusHook) {
	for _, ref := range s.installed.Range {
		if h := hookOf(ref); h != nil {
			hooks = append(hooks, h)
		}
	}
	return hooks
}

// installedOn returns the hook that InstallLogrus made for l, or nil.
func (s *logrusState) installedOn(l *logrus.Logger) *logrusHook {
	ref, _ := s.installed.Load(weak.Make(l))
	return hookOf(ref)
}

// hookOf returns the hook for a value of logrusState.installed, or nil.
func hookOf(ref any) *logrusHook {
	hook, _ := ref.(weak.Pointer[logrusHook])
	return hook.Value()
}

// syncLevels updates the loggers after a change of the publisher's levels.
func (s *logrusState) syncLevels() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.hooks() {
		h.syncLevel()
	}
}
