package aggregate

// A recordQueue holds copies of a batch's records until they are flushed. It packs them, because a slice for each name and
// value would take three times the memory, and a third more time.
type recordQueue struct {
	facts []recordFacts
	sizes []uint32 // for each record: its number of members, and the length of each of its texts
	text  []byte   // for each record: its line, its keys, and the name and value of each member
}

func (q *recordQueue) push(r *tableRecord) {
	q.facts = append(q.facts, r.recordFacts)
	q.sizes = append(q.sizes, uint32(len(r.members)), uint32(len(r.line)), uint32(len(r.keys)))
	q.text = append(append(q.text, r.line...), r.keys...)
	for _, m := range r.members {
		q.sizes = append(q.sizes, uint32(len(m.name)), uint32(len(m.raw)))
		q.text = append(append(q.text, m.name...), m.raw...)
	}
}

// drain passes the records to add, which must not keep them, and empties the queue.
func (q *recordQueue) drain(add func(*tableRecord)) {
	var r tableRecord
	var sizeAt, textAt int
	next := func() []byte {
		size := int(q.sizes[sizeAt])
		sizeAt++
		textAt += size
		return q.text[textAt-size : textAt]
	}
	for _, facts := range q.facts {
		numMembers := q.sizes[sizeAt]
		sizeAt++
		r = tableRecord{recordFacts: facts, line: next(), keys: next(), members: r.members[:0]}
		for range numMembers {
			r.members = append(r.members, member{next(), next()})
		}
		add(&r)
	}
	*q = recordQueue{facts: q.facts[:0], sizes: q.sizes[:0], text: q.text[:0]}
}
