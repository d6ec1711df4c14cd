package overview

import (
	"cmp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/pkg/collector"
)

// urgency ranks a worker by how much attention it needs. The ranks are coarse, so that rows are not reordered all the time.
func (w *Worker) urgency() int {
	switch {
	case w.Failure != "":
		return 3
	case w.Lost+w.Dropped > 0:
		return 2
	case w.Errors > 0:
		return 1
	}
	return 0
}

// livingFirst returns a View's workers in the order of [status.LivingFirst]. Only the failed ones that no longer run are
// ordered by time, so that the other rows stay in place.
func livingFirst(workers []Worker) []Worker {
	workers = SortWorkers(workers, "")
	states := make([]collector.RunStats, len(workers))
	for i, w := range workers {
		failed := w.Failure != "" || w.Lost+w.Dropped > 0
		if failed && !w.live {
			states[i] = collector.RunStats{Vanished: true, LastSeen: w.heardAt}
		} else {
			states[i] = collector.RunStats{Active: w.live, Ended: !w.live}
		}
	}
	ordered := make([]Worker, len(workers))
	for position, i := range status.LivingFirst(states) {
		ordered[position] = workers[i]
		ordered[position].position = position
	}
	return ordered
}

// SortWorkers returns a copy of workers sorted by the JSON key that order names: "name" ascending, the others descending. A
// leading "-" reverses the order. An unknown key restores the order of their View, or puts the failed workers first.
func SortWorkers(workers []Worker, order string) []Worker {
	key, reverse := strings.CutPrefix(order, "-")
	sorted := append([]Worker{}, workers...)
	slices.SortFunc(sorted, func(a, b Worker) int {
		var byKey int
		switch key {
		case "name":
		case "rate":
			byKey = cmp.Compare(b.Rate, a.Rate)
		case "records":
			byKey = cmp.Compare(b.Records, a.Records)
		case "errors":
			byKey = cmp.Compare(b.Errors, a.Errors)
		case "dropped":
			byKey = cmp.Compare(b.Dropped, a.Dropped)
		case "lost":
			byKey = cmp.Compare(b.Lost, a.Lost)
		case "buffer":
			byKey = cmp.Compare(b.BufferPercent, a.BufferPercent)
		case "seen":
			byKey = b.LastSeen.Compare(a.LastSeen)
		default:
			byKey = cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(b.urgency(), a.urgency()))
		}
		return cmp.Or(byKey, cmp.Compare(a.App, b.App), text.CompareNames(a.Name, b.Name))
	})
	if reverse {
		slices.Reverse(sorted)
	}
	return sorted
}
