package logrusmask

import (
	"bytes"
	"slices"
	"sync"
)

// An EntrySet knows an entry by its buffer, because a formatter that wraps ours may copy the entry.
type EntrySet struct {
	mu      sync.Mutex
	buffers []*bytes.Buffer
}

// Add inserts the entry that has the buffer.
func (s *EntrySet) Add(buffer *bytes.Buffer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buffers = append(s.buffers, buffer)
}

// Remove undoes one call of Add, and reports whether there was one.
func (s *EntrySet) Remove(buffer *bytes.Buffer) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.buffers, buffer)
	if i >= 0 {
		s.buffers = slices.Delete(s.buffers, i, i+1)
	}
	return i >= 0
}

// Has reports whether the entry that has the buffer is in the set.
func (s *EntrySet) Has(buffer *bytes.Buffer) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.buffers, buffer)
}
