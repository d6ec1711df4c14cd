package otlpin

import "fmt"

// faultKey is the field that describes what was wrong with a record.
const faultKey = "otlp.error"

// maxValues returns the maximum number of bytes of a record's values that are encoded.
func (c *converter) maxValues() int { return 2 * max(c.maxMessage, batchSize) }

// limitValues sets the length to which the record's values are clipped before they are encoded. A record may be as large as
// a request, and six times that with escapes. What remains still exceeds a message, so the encoder does the exact
// truncation.
func (c *converter) limitValues(body field) {
	size := func() int {
		n := min(len(body.bytes), c.limit)
		for _, p := range c.attributes {
			n += min(len(p.key), c.limit) + min(len(p.value.bytes), c.limit)
		}
		return n
	}
	c.limit, c.clipped = c.maxValues(), 0
	for room := c.limit; size() > room; {
		c.limit /= 2
	}
}

// clip returns at most r.limit bytes of a value.
func clip[T string | []byte](r *reader, value T) T {
	n := min(len(value), r.limit)
	r.clipped += len(value) - n
	return value[:n]
}

// addFault adds a field to the line if the record was malformed or clipped. It does not use the key "truncated", which the
// collector reserves for its own truncation.
func (c *converter) addFault() {
	if c.clipped > 0 {
		c.fail(fmt.Sprintf("too long by more than %d bytes", c.clipped))
	}
	if c.fault != "" {
		c.line.Str(faultKey, c.fault)
	}
}
