package emit

import "slices"

// A Ring keeps the last Limit matches. It reuses the memory of evicted ones.
type Ring[P any] struct {
	Limit, Added int
	slots        []Match[P]
}

// A Match is a record and its position.
type Match[P any] struct {
	Line []byte
	At   P
}

// Add adds a copy of a line.
func (r *Ring[P]) Add(line []byte, at P) {
	if len(r.slots) < r.Limit {
		r.slots = append(r.slots, Match[P]{})
	}
	slot := &r.slots[r.Added%r.Limit]
	slot.Line = append(slot.Line[:0], line...)
	slot.At = at
	r.Added++
}

// InOrder returns the matches, oldest first.
func (r *Ring[P]) InOrder() []Match[P] {
	oldest := r.Added % r.Limit
	return slices.Concat(r.slots[oldest:], r.slots[:oldest])
}
