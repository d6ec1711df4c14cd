package outcome

import "slices"

// maxUnreported bounds the deaths that await a parent's report. Many never get one.
const maxUnreported = 1000

// UnreportedDeaths holds the unreported deaths that a reader has counted, oldest first, so that a late report replaces the first record.
type UnreportedDeaths[T any] []struct {
	Process
	Counted T // where the reader has counted it
}

// Add takes the process of an ending at level warn or above. If the ending replaces an earlier one, Add returns that one's
// counted value, and the caller retracts it.
func (d *UnreportedDeaths[T]) Add(p Process, counted T) (earlier T, replaces bool) {
	if p.Unreported {
		*d = append((*d)[max(0, len(*d)-maxUnreported):], UnreportedDeaths[T]{{p, counted}}...)
		return earlier, false
	}
	for i, death := range slices.Backward(*d) { // an older one had a PID that is now reused
		if death.Run == p.Run && death.PID == p.PID {
			*d = slices.Delete(*d, i, i+1)
			return death.Counted, true
		}
	}
	return earlier, false
}
