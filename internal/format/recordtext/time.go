package recordtext

import (
	"bytes"
	"time"
)

const (
	secondLayout = "2006-01-02T15:04:05"
	secondLen    = len(secondLayout)
	microsLen    = secondLen + len(".000000")
	clockLen     = len("15:04:05")
)

// A zoneCache shows stored times in a zone. It keeps the last second, since converting one costs more than the rest of a line.
type zoneCache struct {
	zone *time.Location // nil means UTC

	second        [secondLen]byte // as stored
	converted     [48]byte        // that second in the zone, as RFC 3339
	offsetAt, end int             // in converted
}

var utcOffset = []byte("Z")

// convert returns a stored time in the zone: its date and time without a fraction, and its offset. Both are valid until
// the next call. A time that does not exist stays as it is.
func (c *zoneCache) convert(stored []byte) (second, offset []byte) {
	second = stored[:secondLen]
	if c.zone == nil {
		return second, utcOffset
	}
	if [secondLen]byte(second) != c.second {
		t, err := time.Parse(secondLayout, string(second))
		if err != nil {
			return second, utcOffset
		}
		c.second = [secondLen]byte(second)
		c.end = copy(c.converted[:], t.In(c.zone).AppendFormat(c.converted[:0], time.RFC3339))
		c.offsetAt = bytes.IndexByte(c.converted[:], 'T') + 1 + clockLen
	}
	return c.converted[:c.offsetAt], c.converted[c.offsetAt:c.end]
}

// appendTime appends a stored time as RFC 3339 with microseconds.
func (c *zoneCache) appendTime(dst, stored []byte) []byte {
	if c.zone == nil {
		return append(append(dst, stored[:microsLen]...), 'Z')
	}
	second, offset := c.convert(stored)
	dst = append(dst, second...)
	dst = append(dst, stored[secondLen:microsLen]...)
	return append(dst, offset...)
}
