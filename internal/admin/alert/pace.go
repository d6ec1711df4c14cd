package alert

import "time"

// A pace has at least this many records and this much time. Fewer would be chance, and more would reach back before a surge.
const (
	paceRecords = 15
	pacePeriod  = 10 * time.Second
)

// A pace measures a group's present rate. The counts of whole minutes cannot, since a surge alerts within seconds.
type pace struct {
	samples []paceSample // at least a second apart, oldest first
	total   uint64
	newest  time.Time
}

// A paceSample is the time of a record, and the total up to that record.
type paceSample struct {
	at    time.Time
	total uint64
}

func (p *pace) add(at time.Time) {
	n := len(p.samples)
	if n > 0 && at.Before(p.samples[0].at) {
		return
	}
	p.total++
	if at.After(p.newest) {
		p.newest = at
	}
	if n == 0 || at.Sub(p.samples[n-1].at) >= time.Second {
		p.samples = append(p.samples, paceSample{at, p.total})
	}
	for len(p.samples) > 1 && p.hasEnoughSince(p.samples[1]) {
		p.samples = p.samples[1:]
	}
}

func (p *pace) hasEnoughSince(s paceSample) bool {
	return p.total-s.total >= paceRecords && p.newest.Sub(s.at) >= pacePeriod
}

// hourly returns the records an hour, or 0 if there are too few to tell. Call it after add.
func (p *pace) hourly() uint32 {
	first := p.samples[0]
	if !p.hasEnoughSince(first) {
		return 0
	}
	return uint32(float64(p.total-first.total)/p.newest.Sub(first.at).Hours() + 0.5)
}
