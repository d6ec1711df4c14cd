package groups

const (
	maxShapes   = 5000
	maxShapeLen = 600 // bytes
)

// shapeCache caches a value computed from texts. Texts that differ only in their digits have the same shape and share an entry.
// That covers most records of a log, and a lookup costs a tenth of folding.
type shapeCache[T any] struct {
	entries map[string]T
	keyBuf  []byte
}

// get returns the cached value for the shape of texts. On a miss it calls compute.
func (s *shapeCache[T]) get(compute func() T, texts ...string) T {
	key := s.keyBuf[:0]
	for _, text := range texts {
		key = append(append(key, text...), '\n')
	}
	for i, c := range key {
		if c-'0' <= 9 {
			key[i] = '0'
		}
	}
	s.keyBuf = key
	value, ok := s.entries[string(key)]
	if ok {
		return value
	}
	value = compute()
	if s.entries == nil || len(s.entries) >= maxShapes {
		s.entries = map[string]T{}
	}
	if len(key) <= maxShapeLen {
		s.entries[string(key)] = value
	}
	return value
}
