package groups

const (
	maxShapes   = 5000
	maxShapeLen = 600 // bytes
)

// shapes remembers what was computed from texts, for all texts that differ from them only in their digits. Most records of a
// log do, and looking one up costs a tenth of folding it.
type shapes[T any] struct {
	known map[string]T
	key   []byte
}

// get returns what compute has returned for texts of this shape, or returns now.
func (s *shapes[T]) get(compute func() T, texts ...string) T {
	key := s.key[:0]
	for _, text := range texts {
		key = append(append(key, text...), '\n')
	}
	for i, c := range key {
		if c-'0' <= 9 {
			key[i] = '0'
		}
	}
	s.key = key
	value, ok := s.known[string(key)]
	if ok {
		return value
	}
	value = compute()
	if s.known == nil || len(s.known) >= maxShapes {
		s.known = map[string]T{}
	}
	if len(key) <= maxShapeLen {
		s.known[string(key)] = value
	}
	return value
}
