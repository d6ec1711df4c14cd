package verdict

// Losses are the loss counters of a run, up to its last committed seq. The journal stores them with these keys, in this order.
type Losses struct {
	Dropped uint64 `json:"dropped,omitempty"` // reported as dropped by the publisher
	Lost    uint64 `json:"lost,omitempty"`    // permanently missing, and not reported as dropped
	// Excess is the part of Dropped that was written anyway: the acknowledgement was lost, and then the publisher's own copy became
	// unreadable. Without it that publisher's counts would never add up again, and every later batch would be rejected.
	Excess uint64 `json:"excess,omitempty"`
	// LostEarly is the part of Lost that is at the very start of the run. An earlier log may still have those records.
	LostEarly uint64 `json:"early,omitempty"`
	Unseen    uint64 `json:"unseen,omitempty"` // this log never saw them; another may have them
}

// NetDropped returns how many of the dropped records are not in the log.
func (l Losses) NetDropped() uint64 { return SubSat(l.Dropped, l.Excess) }

// WrittenOf returns how many records are in the log, given how many were logged.
func (l Losses) WrittenOf(logged uint64) uint64 {
	return logged + l.Excess - l.Dropped - l.Lost - l.Unseen
}

// Plus adds up the losses of different runs. The sum has no LostEarly, which has a meaning only within one run.
func (l Losses) Plus(other Losses) Losses {
	return Losses{
		Dropped: l.Dropped + other.Dropped,
		Lost:    l.Lost + other.Lost,
		Excess:  l.Excess + other.Excess,
		Unseen:  l.Unseen + other.Unseen,
	}
}
