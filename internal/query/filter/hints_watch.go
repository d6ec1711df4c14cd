package filter

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A fieldWatch makes the main search also look for the fields with pending checks, so that "no record has the field" needs no
// second scan. The Scanners and Matchers of one search share it.
// The command query, and logs with --since, --job, -C or -f, still take a second scan.
type fieldWatch struct {
	unseen atomic.Pointer[[]string] // keys that no record so far has; copy-on-write

	mu    sync.Mutex
	hints *Hints // receives the sampled field names
}

// Watch returns f with a watch attached, for a search that reads every line of the log through a Scanner and a Matcher. Once
// that search has ended without an error, h holds the fields that no record has. Until then h must not be used, except for
// [Hints.StopWatching].
func (h *Hints) Watch(f Filter) Filter {
	if h.derived != nil || len(h.fieldChecks) == 0 {
		return f
	}
	var keys []string
	for _, d := range h.fieldChecks {
		keys = append(keys, d.key)
	}
	h.watch = &fieldWatch{hints: h}
	h.watch.unseen.Store(&keys)
	f.watch = h.watch
	return f
}

// StopWatching ends the watch for the rest of the search. The watch then reports no field as absent.
func (h *Hints) StopWatching() {
	if w := h.watch; w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.unseen.Store(new([]string))
	}
}

// unseenKeys returns the keys that have not been found yet. A nil watch has none.
func (w *fieldWatch) unseenKeys() []string {
	if w == nil {
		return nil
	}
	return *w.unseen.Load()
}

// observe removes the keys that a record has from unseen.
func (w *fieldWatch) observe(line []byte) {
	for _, key := range w.unseenKeys() {
		if jsonline.Lookup(line, key) != nil {
			w.mu.Lock()
			rest := slices.DeleteFunc(slices.Clone(w.unseenKeys()), func(k string) bool { return k == key })
			w.unseen.Store(&rest)
			w.mu.Unlock()
		}
	}
}

// addFieldNames collects the field names of a sampled record.
func (w *fieldWatch) addFieldNames(line []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hints.addFieldNames(line)
}

// A lineSampler picks the records whose field names feed "did you mean". It counts records by level and length, and always
// picks the first of each kind: a record with an unusual field tends to differ in one of the two.
type lineSampler [len(jsonline.LevelNames)][256]uint16

func (s *lineSampler) shouldSample(line []byte) bool {
	const step = 1024
	level := storedLevel(line)
	count := &s[level][len(line)%len(s[level])]
	*count++
	return level != 0 && *count%step == 1
}
