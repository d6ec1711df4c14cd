package natsconn

import (
	"maps"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// errorLogInterval is the minimum interval between two log messages for the same failure.
const errorLogInterval = 30 * time.Second

// variablePart matches what differs at each attempt: our end in "read tcp 127.0.0.1:58938->127.0.0.1:4222", and the time in
// the error for an expired certificate.
var variablePart = lazyregexp.New(`\S+->|current time \S+`)

// failureKey is equal for the errors of attempts that fail in the same way.
func failureKey(err error) string { return variablePart.ReplaceAllString(err.Error(), "") }

// A repeatFilter admits each failure once per errorLogInterval, also if several take turns, as with a list of servers.
type repeatFilter struct {
	mu         sync.Mutex
	admittedAt map[string]time.Time
}

func (f *repeatFilter) admit(err error) bool {
	failure := failureKey(err)
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.admittedAt, func(_ string, at time.Time) bool { return time.Since(at) >= errorLogInterval })
	if _, repeated := f.admittedAt[failure]; repeated {
		return false
	}
	if f.admittedAt == nil {
		f.admittedAt = map[string]time.Time{}
	}
	f.admittedAt[failure] = time.Now()
	return true
}

func (f *repeatFilter) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.admittedAt = nil
}
