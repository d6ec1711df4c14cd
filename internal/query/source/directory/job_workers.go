package directory

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
)

// A workerSet counts the workers of a job, and lists their apps. A collector's job can have millions, so it keeps only a
// 64-bit hash of each.
type workerSet struct {
	hashes valueSet[uint64]
	apps   valueSet[string]
}

func (s *workerSet) add(seed maphash.Seed, app, worker string) {
	s.hashes.add(maphash.Comparable(seed, [2]string{app, worker}))
	if n := len(s.apps); n == 0 || s.apps[n-1] != app {
		s.apps.add(strings.Clone(app))
	}
}

func (s *workerSet) merge(other workerSet) {
	s.hashes = append(s.hashes, other.hashes...)
	s.apps = append(s.apps, other.apps...)
}

// A valueSet is a set that is smaller than a map. It removes duplicates before it grows.
type valueSet[T cmp.Ordered] []T

func (s *valueSet[T]) add(value T) {
	if len(*s) == cap(*s) {
		distinct := s.sorted()
		*s = slices.Grow(distinct, len(distinct))
	}
	*s = append(*s, value)
}

// sorted returns the distinct values.
func (s *valueSet[T]) sorted() []T {
	slices.Sort(*s)
	*s = slices.Compact(*s)
	return *s
}
