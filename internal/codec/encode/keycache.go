package encode

// A keyCache holds the keys of the previous record, in order. A call site logs the same keys each time, and the checks on a
// key (it needs no escapes, is not reserved and is not a duplicate) stay valid as long as all the keys before it are the
// same. This saves a sixth of the time of a call with three fields.
type keyCache struct {
	texts      [16][]byte // encoded as in a line: ,"rows":
	count      int        // how many of texts are valid
	matchCount int        // how many leading keys of this record match texts

	prefix *FieldPrefix // the prefix that preceded the keys
}

// setPrefix records the record's prefix, and empties the cache if it has changed. It returns how many of the record's names
// precede its own keys.
func (c *keyCache) setPrefix(p *FieldPrefix) int {
	if c.prefix != p {
		c.prefix, c.count = p, 0
	}
	if p == nil {
		return 1 // the reserved name "error"
	}
	return len(p.names)
}

// lookup returns the encoded form of key, the record's nth, or nil on a cache miss.
func (c *keyCache) lookup(n int, key string) []byte {
	if n != c.matchCount || n >= c.count {
		return nil
	}
	text := c.texts[n]
	if string(text[len(`,"`):len(text)-len(`":`)]) != key {
		return nil
	}
	c.matchCount++
	return text
}

// store caches the record's nth key, which must need no escapes, and be neither a duplicate nor reserved.
func (c *keyCache) store(n int, key string) {
	if n != c.matchCount || n == len(c.texts) || len(key) > 64 {
		return
	}
	c.texts[n] = append(append(append(c.texts[n][:0], `,"`...), key...), `":`...)
	c.matchCount++
	c.count = c.matchCount
}
