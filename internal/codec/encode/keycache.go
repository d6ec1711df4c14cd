package encode

// A keyCache has the keys of the record before, in their order. The same call logs the same keys each time,
// and what there is to find out about a key (that it needs no escapes, is none of ours, and did not come
// yet) holds again as long as all keys before it are the same. It saves a sixth of a call with three fields.
type keyCache struct {
	texts [16][]byte // as they stand in a line: ,"rows":
	known int        // of texts
	same  int        // keys of this record that were known

	prefix *Prefix // that stood before the keys
}

// behind takes note of the record's Prefix, and returns how many of the record's names are not its own.
func (c *keyCache) behind(p *Prefix) int {
	if c.prefix != p {
		c.prefix, c.known = p, 0
	}
	if p == nil {
		return 1 // the error
	}
	return len(p.names)
}

// next returns the text of key, the record's nth, if that is the one that came there before.
func (c *keyCache) next(n int, key string) []byte {
	if n != c.same || n >= c.known {
		return nil
	}
	text := c.texts[n]
	if string(text[len(`,"`):len(text)-len(`":`)]) != key {
		return nil
	}
	c.same++
	return text
}

// learn takes note of the record's nth key, which is plain, new and none of ours.
func (c *keyCache) learn(n int, key string) {
	if n != c.same || n == len(c.texts) || len(key) > 64 {
		return
	}
	c.texts[n] = append(append(append(c.texts[n][:0], `,"`...), key...), `":`...)
	c.same++
	c.known = c.same
}
