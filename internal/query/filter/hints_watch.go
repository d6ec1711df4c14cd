package filter

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A watch has a search look for the fields in doubt on its way, so that "no record has the field" needs no scan of its own.
// The Scans and Matchers of one search share it.
type watch struct {
	unseen atomic.Pointer[[]string] // keys that no record so far has; replaced, never changed

	mu    sync.Mutex
	hints *Hints // for their names
}

// Watch returns f for a search that reads every line of the log through a Scan and a Matcher. Once that search has ended
// without an error, the hints know which fields no record has. They must not be used before, except for [Hints.StopWatching].
func (h *Hints) Watch(f Filter) Filter {
	if h.extract != nil || len(h.open) == 0 {
		return f
	}
	var keys []string
	for _, d := range h.open {
		keys = append(keys, d.key)
	}
	h.watch = &watch{hints: h}
	h.watch.unseen.Store(&keys)
	f.watch = h.watch
	return f
}

// StopWatching spares the rest of the search that work. The hints learn of no absent field.
func (h *Hints) StopWatching() {
	if w := h.watch; w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.unseen.Store(new([]string))
	}
}

// keys returns those that are still looked for. A nil watch has none.
func (w *watch) keys() []string {
	if w == nil {
		return nil
	}
	return *w.unseen.Load()
}

// see takes a record that may have one of the keys.
func (w *watch) see(line []byte) {
	for _, key := range w.keys() {
		if jsonline.Lookup(line, key) != nil {
			w.mu.Lock()
			rest := slices.DeleteFunc(slices.Clone(w.keys()), func(k string) bool { return k == key })
			w.unseen.Store(&rest)
			w.mu.Unlock()
		}
	}
}

// addNames takes a record of the sample.
func (w *watch) addNames(line []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hints.addNames(line)
}

// A lineSample picks the records whose names "did you mean" chooses from. It counts by level and length: a record with an
// unusual field tends to differ in one of them, and the first of each kind is picked.
type lineSample [len(jsonline.LevelNames)][256]uint16

func (s *lineSample) picks(line []byte) bool {
	const step = 1024
	level := storedLevel(line)
	count := &s[level][len(line)%len(s[level])]
	*count++
	return level != 0 && *count%step == 1
}
