package timeindex

import "iter"

// A RunRange is the range of one run's seqs in a zone.
type RunRange struct {
	ID, App, Worker string
	MinSeq, MaxSeq  uint64
}

func (r *RunRange) encodeOrDecode(c *coder) {
	codeNumbers(c, &r.MinSeq, &r.MaxSeq)
	c.text(&r.ID, &r.App, &r.Worker)
}

// A RunList is a list of RunRanges. One file can have a million, so they stay encoded as in the cache file, which takes a third
// of the memory.
type RunList struct {
	count   int
	encoded []byte // only appended to
}

func (l *RunList) add(r RunRange) {
	c := coder{data: l.encoded}
	r.encodeOrDecode(&c)
	l.encoded = c.data
	l.count++
}

// Size returns the bytes that the list takes.
func (l RunList) Size() int { return len(l.encoded) }

// All returns the ranges. Their strings share the list's memory.
func (l RunList) All() iter.Seq[RunRange] {
	return func(yield func(RunRange) bool) {
		c := newDecoder(l.encoded)
		var r RunRange
		for range l.count {
			r.encodeOrDecode(&c)
			if !yield(r) {
				return
			}
		}
	}
}

// Has reports whether the list has a run.
func (l RunList) Has(id string) bool {
	for r := range l.All() {
		if r.ID == id {
			return true
		}
	}
	return false
}

func (l *RunList) encodeOrDecode(c *coder) {
	count := c.length(l.count)
	if !c.decoding {
		c.data = append(c.data, l.encoded...)
		return
	}
	rest := c.data
	var r RunRange
	for range count {
		r.encodeOrDecode(c)
	}
	size := len(rest) - len(c.data)
	*l = RunList{count, rest[:size:size]}
}
