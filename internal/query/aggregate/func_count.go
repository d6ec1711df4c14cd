package aggregate

import (
	"encoding/json"
	"hash/maphash"
	"slices"
	"strconv"
)

type count struct{ n uint64 }

func (c *count) add(*value)              { c.n++ }
func (c *count) result() json.RawMessage { return strconv.AppendUint(nil, c.n, 10) }

// distinct counts different values.
type distinct struct {
	count
	seen *valueSet
}

// A valueSet is shared by all groups of a query, so that one limit covers them. It keeps 64-bit hashes: with five million
// values, less than one query in a million has a collision.
type valueSet struct {
	seed      maphash.Seed
	hashes    map[uint64]struct{}
	canonical []byte
}

func (d *distinct) add(v *value) {
	s := d.seen
	s.canonical = appendCanonical(s.canonical[:0], v.raw)
	before := len(s.hashes)
	s.hashes[maphash.Bytes(s.seed, s.canonical)^maphash.Comparable(s.seed, d)] = struct{}{}
	d.n += uint64(len(s.hashes) - before)
}

// matchFraction implements share: the fraction of a group's records for which a condition holds. It is given every record.
type matchFraction struct{ all, matches uint64 }

func (f *matchFraction) add(v *value) {
	f.all++
	if v.raw != nil {
		f.matches++
	}
}

func (f *matchFraction) result() json.RawMessage {
	if f.all == 0 {
		return nil
	}
	return floatJSON(float64(f.matches) / float64(f.all))
}

// isShareArgument reports whether an argument is used by share. Records that lack its fields lower the share, which a note must
// report.
func (q *Query) isShareArgument(argument int) bool {
	return slices.ContainsFunc(q.funcs, func(f function) bool { return f.name == "share" && f.argIndex == argument })
}
