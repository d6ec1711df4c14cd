package logfile

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Canonicalizer converts lines to the collector's layout, reusing one buffer.
type Canonicalizer struct {
	trailer   jsonline.TrailerScanner
	rewritten []byte
}

// Canonicalize returns a line's record, valid until the next call, or nil if the line is blank or damaged.
func (c *Canonicalizer) Canonicalize(line []byte) (record []byte, damaged bool) {
	if c.trailer.IsCanonical(line) {
		return line, false
	}
	var ok bool
	c.rewritten, ok = jsonline.AppendCanonical(c.rewritten[:0], line)
	if ok {
		return c.rewritten, false
	}
	return nil, len(bytes.TrimSpace(line)) > 0
}
