package overview

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// evictWorkers drops a tenth of the workers: healthy ones first, and among those the longest idle. Once most are unhealthy,
// only idleness counts, or the dead would push out the living.
func (a *Activity) evictWorkers() {
	healthy := 0
	for _, w := range a.workers {
		if w.urgency() == 0 {
			healthy++
		}
	}
	keys := slices.SortedFunc(maps.Keys(a.workers), func(x, y string) int {
		v, w := a.workers[x], a.workers[y]
		byIdleness := bytes.Compare(v.lastSeen[:], w.lastSeen[:])
		if healthy < len(a.workers)/2 {
			return byIdleness
		}
		return cmp.Or(cmp.Compare(v.urgency(), w.urgency()), byIdleness)
	})
	for _, key := range keys[:len(keys)/10] {
		delete(a.workers, key)
	}
	a.lastWorker = nil
}
