package pymodule

import (
	"strings"
	"sync"

	"github.com/logbraid/logbraid/internal/base/outagelog"
)

// A repeatFilter admits each warning once, as the script shows them, and the end of an outage only after a warning that it has
// admitted. It is safe for concurrent use.
type repeatFilter struct {
	mu     sync.Mutex
	seen   map[string]bool
	warned bool // since the last end
}

// maxRemembered bounds the memory of a repeatFilter, whose texts may differ in a port or a count.
const maxRemembered = 1000

func (f *repeatFilter) admit(text string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if strings.Contains(text, outagelog.DurationKey) {
		warned := f.warned
		f.warned = false
		return warned
	}
	if f.seen[text] {
		return false
	}
	if f.seen == nil || len(f.seen) == maxRemembered {
		f.seen = map[string]bool{}
	}
	f.seen[text] = true
	f.warned = true
	return true
}
